import type { Index } from '../../raft/entry.ts'

const defaultMaxBytes = 16 * 1024 * 1024
/** Hours of a cluster at rest. */
const restingBytes = 1024 * 1024
/** A server restarts within this time. */
const youngMs = 120_000

interface Tail {
  /** The entries after this one are kept. */
  base: Index
  applied: Index
  logBytes: number
}

/** How many applied entries stay in memory for voters that lag: those of the last minutes up to a bound, and of older ones few. */
export class EntryRetention {
  readonly #maxBytes: number
  #mark = { applied: 0, atMs: Number.NEGATIVE_INFINITY }

  constructor(maxBytes = defaultMaxBytes) {
    this.#maxBytes = maxBytes
  }

  /** Up to which index entries may go; to be asked whenever some were applied. Much goes at once, since that costs two writes. */
  needless({ base, applied, logBytes }: Tail, nowMs: number): Index {
    const allBut = (share: number) => applied - Math.floor((applied - base) * share)
    if (logBytes >= this.#maxBytes) return allBut(1 / 2)
    if (nowMs - this.#mark.atMs < youngMs) return base
    const old = this.#mark.applied
    this.#mark = { applied, atMs: nowMs }
    return logBytes < 2 * restingBytes ? base : Math.min(old, allBut(restingBytes / logBytes))
  }
}
