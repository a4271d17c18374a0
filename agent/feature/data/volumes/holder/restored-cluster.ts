/**
 * After `skein backup restore` or `skein recover`, a Volume may be older than its images. Nothing is deleted because of
 * such a Volume until the holder has corrected it from its disk. decisions.ts does the same for the epoch.
 */
import type { VolumeState } from '../../../../../api/object/volume-kind.ts'
import type { ImageRecord } from '../image/image.ts'
import { isUserSnapshot } from '../image/image.ts'
import { withForgottenHolder } from './decisions.ts'
import type { HeldState } from './held-state.ts'

/** Whether the Volume is in the trash because of a deletion that may have been undone since. */
export function isWronglyTrashed({ isRestored, record }: HeldState, { trashedAt }: VolumeState): boolean {
  return isRestored && trashedAt !== undefined && record?.trashedAt !== trashedAt
}

/** What the image's record has to remember for the next restore. */
export function timelineNote({ isRestored, parts, volume }: HeldState): Partial<ImageRecord> {
  return isRestored ? { hasUncheckedSnapshots: true } : { timeline: parts.timeline, trashedAt: volume.status.trashedAt }
}

/** An image of an earlier release has no `logId`, and notices only a restore of the cluster. */
export function logNote({ isRestored, record, parts: { logId }, volume }: HeldState): Partial<ImageRecord> {
  const hasChanged = record?.logId === undefined ? isRestored : record.logId !== logId
  return { logId, ...(hasChanged && { uncheckedEpoch: volume.status.epoch }) }
}

/** After a restore every node has a new log. Otherwise a new log is the only sign of a disk that went back in time. */
export function mayBeRolledBack({ isRestored, record, parts }: HeldState): boolean {
  return !isRestored && record?.logId !== undefined && record.logId !== parts.logId
}

export async function correctRestoredVolume(held: HeldState): Promise<void> {
  const { image } = held
  const named = (state: VolumeState) => withForgottenHolder(state, held.parts.nodeName, image.record)
  // A former mirror has no version to compare, so it stays an orphan.
  if (!image.record.isLayered && named(held.volume.status)) await held.update(named)
  if (held.role === 'orphan') return
  if (held.isRestored) {
    const { status } = await held.update((state) => {
      if (!isWronglyTrashed(held, state) || state.purged) return undefined
      const { trashedAt: _, ...untrashed } = state
      const { trashedAt } = image.record
      return trashedAt ? { ...state, trashedAt } : untrashed
    })
    if (status.purged) return
    await image.note({ timeline: held.parts.timeline })
  }
  // A mirror can look at its snapshots only when it becomes the primary.
  if (!image.record.hasUncheckedSnapshots || !image.isMounted) return
  await listSnapshots(held)
  await image.note({ hasUncheckedSnapshots: undefined })
}

/** Adds the snapshots that were taken after the restored state, and removes those that were deleted after it. */
async function listSnapshots(held: HeldState): Promise<void> {
  const node = held.parts.nodeName
  const { sizeBytes } = held.image.record
  const present = (await held.image.snapshots()).filter(isUserSnapshot)
  await held.update((state) => {
    const listed = state.snapshots ?? []
    const kept = listed.filter((one) => one.node !== node || present.some(({ name }) => name === one.name))
    const found = present
      .filter(({ name }) => !listed.some((one) => one.name === name))
      .map(({ name, createdAtMs }) => ({
        name,
        node,
        takenAt: new Date(createdAtMs).toISOString(),
        sizeBytes,
        orphaned: true,
      }))
    return found.length > 0 || kept.length < listed.length ? { ...state, snapshots: [...kept, ...found] } : undefined
  })
}
