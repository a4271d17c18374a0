/** The image of a volume in the trash is closed, and stays whole until the volume is purged. */
import type { ReplicatedVolume } from '../../../../../api/object/volume-kind.ts'
import type { HeldState } from './held-state.ts'
import { isWronglyTrashed, timelineNote } from './restored-cluster.ts'

/** False while a pod, a VolumeSnapshot or an unfinished clone needs the image, or the Volume must be corrected from it. */
export function restsInTrash(held: HeldState): boolean {
  const { record, parts, name, volume, stored } = held
  const { status } = volume
  if (!record || !status.trashedAt || status.snapshots?.length || volume !== stored) return false
  const isFilledFromIt = ({ spec: { source }, status }: ReplicatedVolume): boolean =>
    source !== undefined && 'volume' in source && source.volume === name && !status.populated && !status.trashedAt
  const isNeeded = parts.users.isUsed(name) || parts.volumes?.().some(isFilledFromIt)
  return !isNeeded && held.role !== 'orphan' && !isWronglyTrashed(held, status)
}

/** Gives up the image's mount, devices and background work. False while a standby waits for its primary. */
export async function closeInTrash(held: HeldState): Promise<boolean> {
  // The unmount may need the hooks to fence an absent standby.
  held.startHooks()
  for (const hooks of held.hooks ?? []) hooks.volumeChanged?.()
  // The primary closes first, so that both images stay equal and the mirror stays current.
  if (held.role === 'mirror' && held.layer?.isConnected) return false
  await held.unmount()
  await held.layer?.down()
  await held.stopHooks()
  await held.image.close()
  await held.image.note(timelineNote(held))
  return true
}
