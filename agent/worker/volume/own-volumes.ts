/** Mounts `copied` and `mirrored` volumes: directly, or over NFS if they are shared. */
import { volumeDriver } from '../../../api/object/volume-kind.ts'
import type { PersistentVolume, Pod } from '../../../api/schema/generated/types/core-v1.ts'
import type { VolumePath } from './driver/volume-path.ts'
import type { VolumeDrivers } from './drivers.ts'
import { remoteFiles } from './remote-files.ts'
import { applyFsGroupOnce, type GroupOptions } from './volume-group.ts'

export async function mountOwnVolume(
  { shares, replicated }: VolumeDrivers,
  pod: Pod,
  volume: PersistentVolume,
  isReadOnly: boolean,
  podsDirectory: string,
  options: GroupOptions,
): Promise<VolumePath> {
  const [uid, name] = [pod.metadata!.uid!, volume.metadata!.name!]
  // A pod keeps the kind of mount that it has.
  const isShared = shares.has(uid, name) || (shares.provider?.isShared(name) && !replicated.podsOf(name).includes(uid))
  const mounted = await (isShared ? shares : replicated).mount(uid, volume, isReadOnly)
  if (mounted.readOnly) return mounted
  const [remote, users] = isShared
    ? [remoteFiles, { ...options, runningPods: () => shares.provider?.runningClients(name) ?? [] }]
    : [undefined, options]
  await applyFsGroupOnce(pod, { name, path: mounted.path, remote }, podsDirectory, users)
  return mounted
}

/** For the file server of a shared volume, which has no PVC. */
export function mountServedVolume({ replicated }: VolumeDrivers, pod: Pod, name: string): Promise<VolumePath> {
  const spec = { csi: { driver: volumeDriver, volumeHandle: name } }
  return replicated.mount(pod.metadata!.uid!, { metadata: { name }, spec }, false)
}
