/** Responds to VolumeReports, with the volumes whose PVCs the user may list. */
import { notAllowed } from '../../../../../api/auth/authorizer.ts'
import { ignoreNotFound } from '../../../../../api/object/api-error.ts'
import { badRequest } from '../../../../../api/object/status.ts'
import { namespaces, persistentvolumeclaims } from '../../../../../api/schema/generated/resources.ts'
import type { Resource } from '../../../../../api/schema/resource.ts'
import { readObject } from '../../../../../api/server/request/body.ts'
import type { Call } from '../../../../../api/server/request/call.ts'
import type { ServerContext } from '../../../../../api/server/request/server-context.ts'
import { objectResponse } from '../../../../../api/server/response/respond.ts'
import { AdminRefusal } from '../../../../framework/admin-rpc.ts'
import { pvcText, type VolumeOverview, type VolumeSummary } from '../shared/summary.ts'
import { locally, type Sources } from './sources.ts'
import { survey } from './survey.ts'

/** All users share one survey for this long, which limits the traffic that they can cause between sites. */
const reuseMs = 4000

export class ReportApi {
  #shared: Promise<VolumeOverview> | undefined

  constructor(private readonly sources: Sources) {}

  async respond(resource: Resource, { authorizer }: ServerContext, call: Call): Promise<Response> {
    call.requirePlainFormat()
    const request = readObject(call, resource)()
    const namespace = (request.spec as { namespace?: unknown } | undefined)?.namespace ?? ''
    if (typeof namespace !== 'string') throw badRequest('spec.namespace must be the name of a namespace')
    const access = { ...call.attributes('list'), group: '', resource: 'persistentvolumeclaims', namespace }
    if (!authorizer.authorize(access).allowed) throw notAllowed(access)
    return objectResponse(call, { ...request, metadata: {}, status: await this.overview(namespace) }, 201)
  }

  /** @param namespace empty for all */
  async overview(namespace: string): Promise<VolumeOverview> {
    this.#shared ??= survey(this.sources).finally(() => {
      setTimeout(() => {
        this.#shared = undefined
      }, reuseMs).unref()
    })
    const all = await this.#shared
    return namespace === '' ? all : ofNamespace(this.sources, all, namespace)
  }

  /** Without the places of its data, which would take a query of every node. */
  async describe(pvc: string, namespace: string): Promise<VolumeSummary> {
    const found = (await this.overview(namespace)).summaries.find((one) => pvcText(one) === pvc)
    if (!found) throw new AdminRefusal(`there is no volume ${pvc}: see skein volumes list -n ${namespace}`)
    return found
  }
}

/** Leaves out the volumes of an earlier namespace of this name, which may have been another tenant's. */
export async function ofNamespace(
  { client }: Pick<Sources, 'client'>,
  all: VolumeOverview,
  namespace: string,
): Promise<VolumeOverview> {
  const object = await client.resource(namespaces).get(namespace, locally).catch(ignoreNotFound)
  const claims = await client.resource(persistentvolumeclaims, namespace).list(locally)
  const bound = new Set(
    claims.items.flatMap(({ metadata, spec, status }) =>
      status?.phase === 'Bound' ? [spec?.volumeName] : [`pvc-${metadata?.uid}`],
    ),
  )
  const summaries = all.summaries.filter((one) => one.namespace === namespace && bound.has(one.name))
  const holders = new Set(summaries.flatMap(({ primary, copies }) => [primary, ...copies.map(({ node }) => node)]))
  return {
    summaries,
    deleted: all.deleted.filter(
      (one) => object && one.namespace === namespace && one.namespaceUid === object.metadata?.uid,
    ),
    orphanImages: [],
    silentNodes: all.silentNodes.filter((node) => holders.has(node)),
  }
}
