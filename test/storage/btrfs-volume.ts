import { persistentVolumeFor, volumeFor } from '../../agent/feature/data/volumes/control/objects.ts'
import { volumeDriver } from '../../api/object/volume-kind.ts'
import { claim } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { create } from './copied-volumes.ts'

/** Creates a PVC with a `copied` btrfs volume `pvc-NAME`, as release 0.6.0 would. The cluster must have had a Volume. */
export async function createBtrfsVolume(primary: Server, name: string, accessMode = 'ReadWriteOnce'): Promise<void> {
  const [volumeName, resources] = [`pvc-${name}`, { requests: { storage: '32Mi' } }]
  await create(primary, claim(name, { storageClassName: 'copied', accessModes: [accessMode], resources, volumeName }))
  const stored = JSON.parse(await primary.kubectl(['get', 'pvc', name, '-o', 'json']))
  const volume = volumeFor(stored, { provisioner: volumeDriver }, volumeName, primary.name)
  delete volume.spec.filesystem
  await create(primary, volume, persistentVolumeFor(stored, volume))
}
