import type { Client } from '../../../../../../api/client/client.ts'
import { ignoreNotFound } from '../../../../../../api/object/api-error.ts'
import { replicatedVolumes } from '../../../../../../api/object/volume-kind.ts'
import { persistentvolumeclaims, persistentvolumes } from '../../../../../../api/schema/generated/resources.ts'

const deletionTimeoutMs = 60_000

export const temporaryPrefix = (name: string): string => `${name.slice(0, 230)}-restoring-`

/** Deletes the temporary volumes of an interrupted replacement, whose reserved PV would bind to a later PVC of this name. */
export async function removeLeftovers(client: Client, namespace: string, name: string): Promise<void> {
  const [claims, volumes] = [client.resource(persistentvolumeclaims, namespace), client.resource(persistentvolumes)]
  for (const { metadata, spec } of (await client.resource(replicatedVolumes).list()).items) {
    const { claim, source } = spec
    const isTemporary = claim.namespace === namespace && claim.name.slice(0, -4) === temporaryPrefix(name)
    if (!isTemporary || source?.kind !== 'backup') continue
    await claims.delete(claim.name).catch(ignoreNotFound)
    const volume = await volumes.get(metadata!.name!).catch(ignoreNotFound)
    if (volume && !volume.spec?.claimRef?.uid) await volumes.delete(metadata!.name!).catch(ignoreNotFound)
  }
}

/**
 * Gives a PVC the volume of a temporary PVC. A PVC's volume is immutable, so the PVC is re-created, and its former volume
 * follows its reclaim policy. The new PV is reserved first, so that it binds to the PVC whoever creates that.
 */
export async function swapClaim(
  client: Client,
  namespace: string,
  { name, temporary, volumeName }: Record<'name' | 'temporary' | 'volumeName', string>,
): Promise<void> {
  const claims = client.resource(persistentvolumeclaims, namespace)
  const { metadata: { uid, labels, annotations = {}, ownerReferences } = {}, spec } = await claims.get(name)
  const claimRef = { namespace, name, uid: null, resourceVersion: null }
  // An administrator may have changed both policies since the StorageClass set them.
  const [volumes, replicated] = [client.resource(persistentvolumes), client.resource(replicatedVolumes)]
  const { persistentVolumeReclaimPolicy } = (await volumes.get(spec!.volumeName!)).spec ?? {}
  const { policy } = (await replicated.get(spec!.volumeName!)).spec
  await replicated.patch(volumeName, [{ op: 'replace', path: '/spec/policy', value: policy }], { type: 'json' })
  await volumes.patch(volumeName, { spec: { claimRef, persistentVolumeReclaimPolicy } }, { type: 'merge' })
  await claims.delete(temporary)
  await claims.delete(name, { preconditions: { uid } })
  const deadlineMs = performance.now() + deletionTimeoutMs
  while ((await claims.get(name).catch(ignoreNotFound))?.metadata?.uid === uid) {
    if (performance.now() > deadlineMs)
      throw new Error(
        `the PVC is still being deleted: when it is gone, create it again, and it gets the PV ${volumeName}`,
      )
    await new Promise((resolve) => setTimeout(resolve, 250))
  }
  const own = Object.entries(annotations).filter(([key]) => !/^(pv|volume|volume\.beta)\.kubernetes\.io\//.test(key))
  await claims.create({
    metadata: { name, labels, annotations: Object.fromEntries(own), ownerReferences },
    spec: { ...spec, volumeName, dataSource: undefined, dataSourceRef: undefined },
  })
}
