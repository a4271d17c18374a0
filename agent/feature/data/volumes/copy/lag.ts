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

/** The copy's entry in `behindSince`, unless it has received a later version since the primary wrote that. */
export function overdueMs({ version, behindSince = '', nowMs }: CopyKnowledge): number | undefined {
  const sinceMs = Date.parse(behindSince)
  return version && sinceMs >= version.takenAtMs ? Math.max(0, nowMs - sinceMs) : undefined
}

/** See `HolderReport.lagSeconds`. Undefined if the copy cannot know. */
export function lossBoundSeconds(knowledge: CopyKnowledge): number | undefined {
  const { version, freshness, epoch, everySeconds } = knowledge
  if (version === undefined || freshness?.epoch !== epoch) return undefined
  // The primary notices a write only at its next check.
  return Math.max(lagSeconds(freshness, version) + everySeconds, Math.ceil((overdueMs(knowledge) ?? 0) / 1000))
}

/**
 * When each version was last known to be current, by the copy's monotonic clock. Only differences between the primary's times
 * are used, so the two clocks need not agree. It is kept in memory, so an idle volume causes no disk writes.
 */
export class CurrentTimes {
  #epoch = 0
  #versions = new Map<string, { primaryMs: number; ownMs: number }>()

  hear({ epoch, nowMs, currentUntilMs }: Freshness, monotonicMs: number): void {
    const before = epoch === this.#epoch ? this.#versions : undefined
    this.#epoch = epoch
    this.#versions = new Map()
    for (const [name, primaryMs] of Object.entries(currentUntilMs)) {
      const known = before?.get(name)
      // The first report of a check counts, because the primary's clock may have been set since.
      if (known?.primaryMs === primaryMs) this.#versions.set(name, known)
      else if (primaryMs <= nowMs) this.#versions.set(name, { primaryMs, ownMs: monotonicMs - (nowMs - primaryMs) })
    }
  }

  agoMs(version: string, epoch: number, monotonicMs: number): number | undefined {
    const known = epoch === this.#epoch ? this.#versions.get(version) : undefined
    return known && Math.round(monotonicMs - known.ownMs)
  }
}
