/** Dates the writes that a mirror lacks, for the record of a forced promotion. Pure. */
import { timestamp } from '../../../../../api/object/time.ts'
import type { LostWrites, VolumeState } from '../../../../../api/object/volume-kind.ts'

/**
 * Sets `outdatedAt` in a state that the primary stores. A primary writes alone only after it has stored that the mirror is outdated,
 * or has accepted its promotion, unless it `beganEarlier` by force or with a permit.
 */
export function withOutdatedTime(
  before: VolumeState,
  next: VolumeState,
  beganEarlier: boolean,
  nowMs: number,
): VolumeState {
  if (!next.mirror) return next
  const { outdatedAt: _, ...mirror } = next.mirror
  if (mirror.state === 'current') return { ...next, mirror }
  const takesOver = next.promotion?.accepted && !before.promotion?.accepted && !next.promotion.forced
  const beginsAlone = next.primary === before.primary && (before.mirror?.state === 'current' || takesOver)
  return beginsAlone && !beganEarlier ? { ...next, mirror: { ...mirror, outdatedAt: timestamp(nowMs) } } : next
}

/** Without quorum, `state` may be stale, so even a mirror that it calls current may lack writes. */
export function forcedLoss({ primary, mirror }: VolumeState, epoch: number, nowMs: number): LostWrites {
  return { epoch, from: primary, since: mirror?.outdatedAt, until: timestamp(nowMs + 999) }
}
