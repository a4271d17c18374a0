/** When a volume is backed up although its node hears of no new cluster backup, as in a site that is cut off. Pure. */
import { isDue, type LocalVolume } from '../../shared/volume.ts'

export interface Timing {
  /** When the newest cluster backup that this node knows of was taken, or 0. */
  snapshotMs: number
  /** Undefined if the schedule is off, or not known yet. */
  everyMs?: number
  nowMs: number
  uptimeMs: number
}

/** How long a node waits for a cluster backup that is due, also after its start. Otherwise that one would cause a second round. */
const graceMs = (everyMs: number): number => Math.min(everyMs, 30 * 60_000)

const periodMs = ({ isUnrecorded }: LocalVolume, everyMs = Number.POSITIVE_INFINITY): number =>
  everyMs + (isUnrecorded ? 0 : graceMs(everyMs))

export function overdueAtMs(volume: LocalVolume, { everyMs, nowMs, uptimeMs }: Timing): number | undefined {
  if (everyMs === undefined) return undefined
  const lastMs = volume.lastBackupMs ?? volume.createdMs
  // A time in the future must not stop backups.
  const atMs = (lastMs > nowMs + 60_000 ? 0 : lastMs) + periodMs(volume, everyMs) + 1
  return Math.max(atMs, nowMs - uptimeMs + graceMs(everyMs))
}

export const needsBackup = (volume: LocalVolume, timing: Timing): boolean =>
  isDue(volume, timing.snapshotMs, timing.nowMs) ||
  (overdueAtMs(volume, timing) ?? Number.POSITIVE_INFINITY) <= timing.nowMs

/** A destination that has a backup from this time or later needs no new one. */
export const currentSinceMs = (volume: LocalVolume, { snapshotMs, everyMs, nowMs }: Timing): number =>
  Math.max(snapshotMs, nowMs - periodMs(volume, everyMs))
