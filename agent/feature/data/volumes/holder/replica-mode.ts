/** How a copy of a volume that prefers a mirror offers to become one. See DESIGN.md. */
import { type MirrorReadiness, roomBytesFor, type VolumeState } from '../../../../../api/object/volume-kind.ts'
import { withReadiness } from '../decision/mode.ts'
import { isPrimaryChecked } from './decisions.ts'
import type { HeldState } from './held-state.ts'
import { keptCopyOf, mayHoldUniqueData } from './image-steps.ts'

export async function publishReadiness(held: HeldState, readiness: MirrorReadiness | undefined): Promise<void> {
  const { status } = held.volume
  const change = (state: VolumeState): VolumeState | undefined =>
    state.epoch === status.epoch && !state.handover && !state.trashedAt
      ? withReadiness(state, held.parts.nodeName, readiness)
      : undefined
  if (change(status)) await held.update(change)
}

export async function dropKeptCopy(held: HeldState): Promise<void> {
  if (held.record?.isNewMirror && held.layer?.isComplete) await held.image.note({ isNewMirror: undefined })
  const kept = keptCopyOf(held)
  if (kept && held.record && !held.record.isNewMirror) await held.parts.images.remove(kept)
}

/** Says whether this copy could become the mirror. Returns false while it waits for the primary. */
export async function offerMirror(held: HeldState): Promise<boolean> {
  const { spec, status } = held.volume
  if (!spec.prefersMirror || status.mirror || held.role !== 'copy' || !held.record) return true
  const readiness = await readinessOf(held)
  const isNewOffer = readiness === 'ready' && status.mirrorReadiness?.[held.parts.nodeName] !== readiness
  // A primary whose disk has gone back in time needs this copy.
  if (isNewOffer && !isPrimaryChecked(status, await held.askOthers())) return false
  await publishReadiness(held, readiness)
  return true
}

async function readinessOf(held: HeldState): Promise<MirrorReadiness | undefined> {
  if (!held.parts.canMirror?.()) return undefined
  if (await mayHoldUniqueData(held)) return 'has-snapshots'
  // A former primary learns only from its successor whether its last writes must be kept.
  if (held.record?.uncheckedEpoch !== undefined || held.hooks?.some((hooks) => hooks.mayRetire?.() === false))
    return undefined
  const { allocatedBytes: contentBytes } = await held.image.diskUsage()
  return (held.parts.freeBytes?.() ?? Infinity) < roomBytesFor({ ...held.volume.spec, contentBytes })
    ? 'no-room'
    : 'ready'
}
