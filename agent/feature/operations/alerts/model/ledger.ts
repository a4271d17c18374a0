import type { IncidentRecord } from '../../cluster-health/index.ts'
import type { TrackedAlert } from './alert.ts'
import { digestOf } from './digest.ts'

/** The last notification of one alert to one receiver. Stored and sent between nodes: fields are only added. */
export interface LedgerEntry extends TrackedAlert {
  receiver: string
  /** The alert is resolved. */
  isOver: boolean
  atMs: number
  /** Set if the entry records an incident instead of a notification. */
  record?: IncidentRecord
}

/** Resolved alerts are remembered this long, for nodes that were offline and still have them as open. */
const rememberedMs = 30 * 24 * 3600_000
/** Beyond this, the oldest resolved alerts are forgotten. */
const maxResolved = 500

/**
 * Records which alerts were sent to which receiver. It is not part of the replicated state, because the most important alerts come
 * when there is no quorum. Each node has a copy, and two copies are merged by taking the later of each entry. Pure.
 */
export class Ledger {
  readonly #entries = new Map<string, LedgerEntry>()

  get entries(): LedgerEntry[] {
    return [...this.#entries.values()]
  }

  /** Equal for equal ledgers. */
  get digest(): string {
    return digestOf(
      [...this.#entries]
        .map(([key, { atMs, isOver }]) => `${key} ${atMs} ${isOver}`)
        .sort()
        .join(),
    )
  }

  openFor(receiver: string): LedgerEntry[] {
    return this.entries.filter((entry) => entry.receiver === receiver && !entry.isOver)
  }

  record(receiver: string, alerts: readonly TrackedAlert[], isOver: boolean, nowMs: number): LedgerEntry[] {
    const entries = alerts.map((alert) => {
      // Later than the entry that it replaces, even if the clock was set back.
      const beforeMs = this.#entries.get(keyOf({ receiver, id: alert.id }))?.atMs ?? 0
      return { ...alert, receiver, isOver, atMs: Math.max(nowMs, beforeMs + 1) }
    })
    this.merge(entries, nowMs)
    return entries
  }

  merge(entries: readonly LedgerEntry[], nowMs: number): void {
    for (const entry of entries) {
      const own = this.#entries.get(keyOf(entry))
      if (own === undefined || entry.atMs > own.atMs || (entry.atMs === own.atMs && entry.isOver))
        this.#entries.set(keyOf(entry), entry)
    }
    const resolved = this.entries
      .filter(({ isOver }) => isOver)
      .sort((a, b) => b.atMs - a.atMs || keyOf(a).localeCompare(keyOf(b)))
    for (const [rank, entry] of resolved.entries()) {
      if (rank >= maxResolved || entry.atMs < nowMs - rememberedMs) this.#entries.delete(keyOf(entry))
    }
  }
}

function keyOf({ receiver, id }: Pick<LedgerEntry, 'receiver' | 'id'>): string {
  return `${receiver} ${id}`
}
