import type { Client } from '../../../api/client/client.ts'
import { objectWhen } from '../../../api/client/object-when.ts'
import { ignoreNotFound, isReason } from '../../../api/object/api-error.ts'
import { customresourcedefinitions } from '../../../api/schema/generated/resources.ts'
import type { CustomResourceDefinition } from '../../../api/schema/generated/types/apiextensions-v1.ts'
import { AdminRefusal } from '../../framework/admin-rpc.ts'
import type { DeclaredCrds } from '../../framework/state/declaration.ts'
import { nameOf } from '../object/meta.ts'
import { crdNameOf, isBuiltIn, isEstablished, revisionAnnotation } from './built-in-crd.ts'
import type { ControllerFactory } from './context.ts'
import { Controller, watchMetadata } from './controller.ts'

const fieldManager = 'crd-installer'
/** Under these names, an earlier release created CRDs without a revision. */
const earlierManagers = ['skein-addresses', 'bgp', 'volume-sources']

/**
 * A CRD in another project's group belongs to whoever last wrote its schema, also if that was applied over Skein's. An administrator
 * hands it to Skein with the revision 0.
 */
function isOwn(crd: CustomResourceDefinition): boolean {
  if (crd.spec.group === 'skein.local' || crd.metadata?.annotations?.[revisionAnnotation] === '0') return true
  const isSkein = ({ manager = '' }) =>
    earlierManagers.includes(manager) || (isBuiltIn(crd) && manager.endsWith(fieldManager))
  const authors = crd.metadata?.managedFields?.filter(({ fieldsV1 = {} }) =>
    JSON.stringify(fieldsV1).includes('"f:versions"'),
  )
  return authors?.length ? authors.every(isSkein) : isBuiltIn(crd)
}

/** Updates the CRDs of an earlier revision, and creates the missing ones. Returns the names of those that it created. */
export async function writeCrds(client: Client, declared: DeclaredCrds, mayCreate = true): Promise<string[]> {
  const { crds, revision } = await declared.load()
  const api = client.resource(customresourcedefinitions)
  const created: string[] = []
  for (const crd of crds) {
    const stored = await api.get(nameOf(crd), { resourceVersion: '0' }).catch(ignoreNotFound)
    const { metadata } = stored ?? crd
    if (stored ? !isOwn(stored) || Number(metadata?.annotations?.[revisionAnnotation]) >= revision : !mayCreate)
      continue
    const annotations = { ...metadata?.annotations, [revisionAnnotation]: String(revision) }
    const wanted = structuredClone({ ...(stored ?? crd), metadata: { ...metadata, annotations }, spec: crd.spec })
    try {
      if (stored) await api.update(wanted, { fieldManager })
      else created.push(nameOf(await api.create(wanted, { fieldManager })))
    } catch (error) {
      // The other write wakes the leader's installer.
      if (!isReason(error, 'AlreadyExists') && !isReason(error, 'Conflict')) throw error
    }
  }
  return created
}

/** `writeCrds` for commands: it also waits until the kinds are served. */
export async function installCrds(client: Client, declared: DeclaredCrds): Promise<string[]> {
  const created = await writeCrds(client, declared)
  for (const name of declared.resources.map(crdNameOf)) {
    if (await objectWhen(client.resource(customresourcedefinitions), name, isEstablished)) continue
    throw new AdminRefusal(`a CRD is not served yet: see kubectl describe crd ${name}, and run this again`)
  }
  return created
}

/** Keeps the CRDs up to date, and creates those of every cluster, also after they were deleted. */
export function crdInstaller(all: readonly DeclaredCrds[]): ControllerFactory {
  const byName = new Map(all.flatMap((declared) => declared.resources.map((ref) => [crdNameOf(ref), declared])))
  const names = [...byName.keys()]
  return (context) =>
    new Controller(context, {
      name: fieldManager,
      initial: names,
      concurrency: 1,
      watches: [
        watchMetadata(customresourcedefinitions, (crd) =>
          names.filter((name) => name === nameOf(crd) || !context.informers.of(customresourcedefinitions).get(name)),
        ),
      ],
      async reconcile(name) {
        const { client, informers } = context
        const declared = byName.get(name)!
        const mayCreate = !declared.installedBy
        if (mayCreate || informers.of(customresourcedefinitions).get(name))
          await writeCrds(client.as(`system:skein:${fieldManager}`), declared, mayCreate)
        return undefined
      },
    })
}
