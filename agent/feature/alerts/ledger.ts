import { type Alert, idOf } from './alert.ts'

/** The last that a receiver was told of a trouble. Stored and sent: fields only get added. */
export interface LedgerEntry extends Alert {
  receiver: string
  isOver: boolean
  atMs: number
}

/** That a trouble is over is remembered so long, for nodes that were away and still have it as open. */
const rememberedMs = 30 * 24 * 3600_000
/** Beyond it the oldest that are over are forgotten. */
const maxOver = 500

/**
 * What was told to whom. It is no part of the cluster's state, since the worst news come when nothing can be written: each node has a
 * copy, and two that meet take the later of each line. Pure.
 */
export class Ledger {
  #lines = new Map<string, LedgerEntry>()

  get lines(): LedgerEntry[] {
    return [...this.#lines.values()]
  }

  /** Equal for equal ledgers. */
  get digest(): string {
    return idOf(
      [...this.#lines]
        .map(([key, { atMs, isOver }]) => `${key} ${atMs} ${isOver}`)
        .sort()
        .join(),
    )
  }

  /** What a receiver takes to be wrong. */
  openFor(receiver: string): LedgerEntry[] {
    return this.lines.filter((line) => line.receiver === receiver && !line.isOver)
  }

  note(receiver: string, troubles: readonly Alert[], isOver: boolean, nowMs: number): void {
    const lines = troubles.map((trouble) => {
      // Later than what it replaces, also when the clock was set back.
      const beforeMs = this.#lines.get(keyOf({ receiver, id: trouble.id }))?.atMs ?? 0
      return { ...trouble, receiver, isOver, atMs: Math.max(nowMs, beforeMs + 1) }
    })
    this.merge(lines, nowMs)
  }

  merge(lines: readonly LedgerEntry[], nowMs: number): void {
    for (const line of lines) {
      const own = this.#lines.get(keyOf(line))
      if (own === undefined || line.atMs > own.atMs || (line.atMs === own.atMs && line.isOver))
        this.#lines.set(keyOf(line), line)
    }
    const over = this.lines
      .filter(({ isOver }) => isOver)
      .sort((a, b) => b.atMs - a.atMs || keyOf(a).localeCompare(keyOf(b)))
    for (const [rank, line] of over.entries()) {
      if (rank >= maxOver || line.atMs < nowMs - rememberedMs) this.#lines.delete(keyOf(line))
    }
  }
}

function keyOf({ receiver, id }: Pick<LedgerEntry, 'receiver' | 'id'>): string {
  return `${receiver} ${id}`
}
