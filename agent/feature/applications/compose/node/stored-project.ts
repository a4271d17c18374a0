import { setTimeout as sleep } from 'node:timers/promises'
import type { Client, ResourceClient } from '../../../../../api/client/client.ts'
import { ignoreNotFound } from '../../../../../api/object/api-error.ts'
import type { KubernetesObject, ObjectMeta } from '../../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import {
  configmaps,
  deployments,
  ingresses,
  jobs,
  namespaces,
  networkpolicies,
  nodes,
  persistentvolumeclaims,
  pods,
  secrets,
  services,
} from '../../../../../api/schema/generated/resources.ts'
import { AdminRefusal } from '../../../../framework/admin-rpc.ts'
import { middlewareKinds } from '../../../network/ingress/light-index.ts'
import { exposuresOf } from '../model/exposure.ts'
import { projectLabel, serviceLabel } from '../model/plan.ts'
import type { Progress } from '../model/rpc.ts'

/** On the Namespace: `NODE:DIRECTORY`. */
export const originAnnotation = 'skein.local/compose-origin'
/** On the Namespace: whether Traefik's labels become routes. */
export const routesAnnotation = 'skein.local/compose-routes'
/** On a workload: its position in the start order. */
export const orderAnnotation = 'skein.local/compose-order'
/** On a workload whose health check has been disabled at some time. */
export const healthDisabledAnnotation = 'skein.local/compose-health-disabled'

/** In the order of removal: a NetworkPolicy must outlast its pods. */
const kinds: Record<string, ResourceRef> = {
  Deployment: deployments,
  Job: jobs,
  Pod: pods,
  Ingress: ingresses,
  Middleware: middlewareKinds[0]!,
  Service: services,
  NetworkPolicy: networkpolicies,
  Secret: secrets,
  ConfigMap: configmaps,
  PersistentVolumeClaim: persistentvolumeclaims,
}

const checkIntervalMs = 200
const quietMs = 2000

export function serviceOf({ metadata }: KubernetesObject): string | undefined {
  return metadata?.labels?.[serviceLabel]
}

export function keyOf({ kind, metadata }: KubernetesObject): string {
  return `${kind}/${metadata!.name}`
}

/** The objects of one project in the API, for the duration of one command. */
export class StoredProject {
  constructor(
    readonly client: Client,
    readonly namespace: string,
    readonly timeoutMs: number,
    readonly signal: AbortSignal,
  ) {}

  resource({ kind }: KubernetesObject): ResourceClient<KubernetesObject> {
    this.signal.throwIfAborted()
    return this.client.resource(kinds[kind!]!, this.namespace)
  }

  /** The stored object of the same kind and name. */
  async find<Kind extends KubernetesObject>(object: Kind, resourceVersion?: string): Promise<Kind | undefined> {
    return (await this.resource(object).get(object.metadata!.name!, { resourceVersion }).catch(ignoreNotFound)) as
      | Kind
      | undefined
  }

  /** Reads this node's own copy, so waiting causes no traffic. */
  async cached<Kind extends KubernetesObject>(ref: ResourceRef<Kind>, labelSelector?: string): Promise<Kind[]> {
    return (await this.client.resource(ref, this.namespace).list({ labelSelector, resourceVersion: '0' })).items
  }

  /** The objects that `skein up` created. */
  async objects(): Promise<KubernetesObject[]> {
    const lists = Object.keys(kinds).map(async (kind) => {
      // The CRD of Middlewares may be missing.
      const list = await this.resource({ kind })
        .list({ labelSelector: `${projectLabel}=${this.namespace}` })
        .catch(ignoreNotFound)
      return (list?.items ?? [])
        .filter(({ metadata }) => !(metadata as ObjectMeta).ownerReferences?.length)
        .map(({ metadata }) => ({ kind, metadata }))
    })
    return (await Promise.all(lists)).flat()
  }

  /** What the project's workloads and routes expose. */
  async exposures(): Promise<string[]> {
    const lists = ['Deployment', 'Job', 'Ingress'].map(async (kind) => {
      const labelSelector = `${projectLabel}=${this.namespace}`
      const { items } = await this.resource({ kind }).list({ labelSelector, resourceVersion: '0' })
      return items.map((item) => ({ ...item, kind }))
    })
    return exposuresOf((await Promise.all(lists)).flat())
  }

  /** Where `skein up` last ran. `isRemoved`: that was not on the node `here`, but on one that has left the cluster. */
  async origin(here: string): Promise<{ node?: string; directory: string; isRemoved: boolean }> {
    const namespace = await this.client.resource(namespaces).get(this.namespace).catch(ignoreNotFound)
    const [node, ...path] = namespace?.metadata?.annotations?.[originAnnotation]?.split(':') ?? []
    const isElsewhere = node !== undefined && node !== here
    const isRemoved = isElsewhere && !(await this.client.resource(nodes).get(node).catch(ignoreNotFound))
    return { node, directory: path.join(':'), isRemoved }
  }

  /**
   * Two unrelated projects get the same name if their directories have the same name. An absent directory is not compared.
   * If the project's node was removed, any other node may take the project over.
   */
  async assertOrigin(expected: { node: string; directory?: string }): Promise<void> {
    const { node, directory, isRemoved } = await this.origin(expected.node)
    if (node === undefined) return
    if (expected.node !== node && !isRemoved)
      throw new AdminRefusal(
        `the project ${this.namespace} belongs to the node ${node}; run the command there, or set another --project-name. If that server is lost, first run skein node remove ${node} --drain --force`,
      )
    if (expected.directory && expected.directory !== directory)
      throw new AdminRefusal(
        `the project ${this.namespace} was started from ${directory}; if you mean that project, add --project-name ${this.namespace}`,
      )
  }

  /** Deletes an object. For a workload or a pod, waits until its containers have stopped. */
  async *remove(object: KubernetesObject): AsyncGenerator<Progress> {
    const name = object.metadata!.name!
    const hasPods = object.kind === 'Deployment' || object.kind === 'Job'
    await this.resource(object)
      .delete(name, { propagationPolicy: hasPods ? 'Foreground' : 'Background' })
      .catch(ignoreNotFound)
    if (hasPods || object.kind === 'Pod')
      yield* this.wait(name, async () => (await this.find(object, '0')) && 'stopping')
  }

  /** Waits until `obstacle` returns undefined, and reports the obstacles that last. Throws AdminRefusal at the timeout. */
  async *wait(subject: string, obstacle: () => Promise<string | undefined>): AsyncGenerator<Progress> {
    const startMs = performance.now()
    let reported: string | undefined
    for (let message = await obstacle(); message !== undefined; message = await obstacle()) {
      const waitedMs = performance.now() - startMs
      if (waitedMs > this.timeoutMs)
        throw new AdminRefusal(
          `${subject}: timed out (${message}); see kubectl -n ${this.namespace} get events, or raise --timeout`,
        )
      if (waitedMs > quietMs && message !== reported) {
        reported = message
        yield { subject, message }
      }
      await sleep(checkIntervalMs, undefined, { signal: this.signal })
    }
  }
}
