import type { Client } from '../../../../api/client/client.ts'
import { ignoreNotFound } from '../../../../api/object/api-error.ts'
import { persistentvolumes } from '../../../../api/schema/generated/resources.ts'
import type { PersistentVolume } from '../../../../api/schema/generated/types/core-v1.ts'

/**
 * Points a PV at a folder on another node. Both fields are immutable, so the PV is re-created under its name, and its
 * PVC binds to it again. If two nodes do this at once, the UID lets only one succeed.
 */
export async function moveVolume(client: Client, volume: PersistentVolume, node: string, path: string): Promise<void> {
  const volumes = client.resource(persistentvolumes)
  const { name = '', uid, labels, annotations, finalizers } = volume.metadata!
  const matchExpressions = [{ key: 'kubernetes.io/hostname', operator: 'In', values: [node] }]
  await volumes.delete(name, { preconditions: { uid } })
  await volumes.patch(name, { metadata: { uid, finalizers: null } }, { type: 'merge' }).catch(ignoreNotFound)
  await volumes.create({
    metadata: { name, labels, annotations, finalizers },
    spec: {
      ...volume.spec,
      local: { path },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } },
    },
  })
}
