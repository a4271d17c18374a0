import type { ReplicatedVolume } from '../../../../../api/object/volume-kind.ts'
import type { HeldState } from './held-state.ts'
import { isWronglyTrashed } from './restored-cluster.ts'

/**
 * Deletes one image of a volume in the trash: copies before primaries, and the oldest first. Returns whether there was one.
 * Volumes that a VolumeSnapshot or an unfinished clone needs are kept.
 */
export async function dropTrashedImage(
  all: readonly HeldState[],
  volumes: readonly ReplicatedVolume[],
): Promise<boolean> {
  const sources = volumes.flatMap(({ spec: { source }, status }) =>
    source && 'volume' in source && !status.populated ? source.volume : [],
  )
  const isSpare = ({ metadata, status }: ReplicatedVolume) =>
    status.trashedAt !== undefined && !status.snapshots?.length && !sources.includes(metadata!.name!)
  const rankOf = ({ role, volume }: HeldState) => `${Number(role === 'primary')}${volume.status.trashedAt}`
  const [held] = all
    .filter(({ record, volume, parts, name }) => record && isSpare(volume) && !parts.users.isUsed(name))
    .filter((held) => !isWronglyTrashed(held, held.volume.status))
    .sort((one, other) => rankOf(one).localeCompare(rankOf(other)))
  if (!held) return false
  return held.exclusively(async () => {
    // Through the cluster, so that either this or a concurrent undelete fails.
    if (held.role === 'primary')
      await held.update((state, volume) => (isSpare(volume) ? { ...state, purged: true } : undefined))
    if (!isSpare(held.volume)) return false
    await held.giveUp('remove')
    const message = `The deleted volume ${held.name} was purged from node ${held.parts.nodeName}, because the disk is nearly full.`
    held.event('Warning', 'VolumePurged', message)
    return true
  })
}
