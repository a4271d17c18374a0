import type { Client } from '../../../../../api/client/client.ts'
import { persistentvolumeclaims, persistentvolumes } from '../../../../../api/schema/generated/resources.ts'
import { ignoreNotFound } from '../../../../worker/volume/local-path/volume-origin.ts'

const deletionTimeoutMs = 60_000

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
  await client.resource(persistentvolumes).patch(volumeName, { spec: { claimRef } }, { type: 'merge' })
  await claims.delete(temporary)
  await claims.delete(name, { preconditions: { uid } })
  const deadlineMs = performance.now() + deletionTimeoutMs
  while ((await claims.get(name).catch(ignoreNotFound))?.metadata?.uid === uid) {
    if (performance.now() > deadlineMs)
      throw new Error(
        `the PVC is still being deleted: when it is gone, create it again, and it gets the PV ${volumeName}`,
      )
    await Bun.sleep(250)
  }
  const own = Object.entries(annotations).filter(([key]) => !/^(pv|volume|volume\.beta)\.kubernetes\.io\//.test(key))
  await claims.create({
    metadata: { name, labels, annotations: Object.fromEntries(own), ownerReferences },
    spec: { ...spec, volumeName, dataSource: undefined, dataSourceRef: undefined },
  })
}
