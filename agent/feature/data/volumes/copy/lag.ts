/** How far a copy is behind. The age of its snapshot does not say that, because an idle volume sends nothing. Pure. */
import type { Version } from '../decision/lineage.ts'

/** What the primary knew at one moment. All times are by its clock. */
export interface Freshness {
  epoch: number
  nowMs: number
  /** The version that was equal to the volume at the last check. */
  current?: string
  /** For older versions: the last check at which they were still equal to the volume. */
  currentUntilMs: Record<string, number>
}

/** The time from which a version may lack writes. Undefined if it is current. */
export function behindSinceMs({ current, currentUntilMs }: Freshness, version: Version): number | undefined {
  return version.name === current ? undefined : (currentUntilMs[version.name] ?? version.takenAtMs)
}

export function lagSeconds(freshness: Freshness, version: Version): number {
  return Math.max(0, Math.ceil((freshness.nowMs - (behindSinceMs(freshness, version) ?? freshness.nowMs)) / 1000))
}

/** A transfer shows that the primary is alive, and its pods may be writing. */
export function duringTransfer(atStart: Freshness, elapsedMs: number): Freshness {
  return { epoch: atStart.epoch, nowMs: atStart.nowMs + elapsedMs, currentUntilMs: atStart.currentUntilMs }
}

export interface CopyKnowledge {
  /** The version that would be promoted. */
  version: Version | undefined
  /** From the last contact with the primary. */
  freshness: Freshness | undefined
  epoch: number
  everySeconds: number
  /** This copy's entry in the Volume's `behindSince`. */
  behindSince?: string
  nowMs: number
}

/** An upper bound of the period whose writes a promotion would lose. Undefined if the copy cannot know. */
export function lossBoundSeconds(knowledge: CopyKnowledge): number | undefined {
  const { version, freshness, epoch, everySeconds, behindSince, nowMs } = knowledge
  if (version === undefined || freshness?.epoch !== epoch) return undefined
  // The primary notices a write only at its next check.
  const known = lagSeconds(freshness, version) + everySeconds
  return behindSince === undefined ? known : Math.max(known, Math.ceil((nowMs - Date.parse(behindSince)) / 1000))
}
