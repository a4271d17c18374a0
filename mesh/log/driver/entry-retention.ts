import type { Index } from '../../raft/entry.ts'

const defaultMaxBytes = 16 * 1024 * 1024
/** An idle cluster takes hours to write this much. */
const restingBytes = 1024 * 1024
/** A server restarts within this time. */
const youngMs = 120_000

interface Tail {
  /** The entries after this one are kept. */
  base: Index
  applied: Index
  logBytes: number
  /** No other member could need the entries. */
  isAlone?: boolean
}

/**
 * Decides how many applied entries stay in memory for lagging voters: recent entries up to a size limit, and few older
 * ones.
 */
export class EntryRetention {
  readonly #maxBytes: number
  #mark = { applied: 0, atMs: Number.NEGATIVE_INFINITY }

  constructor(maxBytes = defaultMaxBytes) {
    this.#maxBytes = maxBytes
  }

  /**
   * The index up to which entries can be dropped. Call it after applying entries. It drops many at once, because each
   * compaction costs two writes.
   */
  droppableIndex({ base, applied, logBytes, isAlone }: Tail, nowMs: number): Index {
    const allBut = (share: number) => applied - Math.floor((applied - base) * share)
    if (logBytes >= this.#maxBytes || (isAlone && logBytes >= 2 * restingBytes)) return allBut(1 / 2)
    if (nowMs - this.#mark.atMs < youngMs) return base
    const old = this.#mark.applied
    this.#mark = { applied, atMs: nowMs }
    return logBytes < 2 * restingBytes ? base : Math.min(old, allBut(restingBytes / logBytes))
  }
}
