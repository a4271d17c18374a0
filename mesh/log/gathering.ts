import type { Clock } from '../clock/clock.ts'

/** A short burst is written after this time, so that the disk and the followers work while the rest of it is prepared. */
const minWindowMs = 5
/** Well below a tick of Raft, because the leader's messages wait too. */
const maxWindowMs = 40

interface GatheringOptions {
  clock: Pick<Clock, 'monotonicMs'>
  /** Writes or sends what was gathered. */
  flush(): void
  /** Something waits that must not be delayed. */
  isUrgent?(): boolean
}

/**
 * Group commit: delays `flush` for as long as each turn of the event loop brings another proposal. A lone proposal therefore waits
 * for one empty turn. The longest delay doubles whenever it was used up, and halves whenever the proposals have run out.
 */
export class Gathering {
  readonly #options: GatheringOptions
  #windowMs = minWindowMs
  #isScheduled = false
  /** In this turn. */
  #hasProposal = false

  constructor(options: GatheringOptions) {
    this.#options = options
  }

  /** Asks for a flush at the end of this turn, unless proposals are being gathered. */
  schedule(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    setImmediate(this.#endTurn, this.#options.clock.monotonicMs() + this.#windowMs)
  }

  proposed(): void {
    this.#hasProposal = true
    this.schedule()
  }

  readonly #endTurn = (latestMs: number): void => {
    const { clock, flush, isUrgent } = this.#options
    const wantsMore = this.#hasProposal && !isUrgent?.()
    this.#hasProposal = false
    if (wantsMore && clock.monotonicMs() < latestMs) {
      setImmediate(this.#endTurn, latestMs)
      return
    }
    this.#windowMs = wantsMore ? Math.min(2 * this.#windowMs, maxWindowMs) : Math.max(this.#windowMs / 2, minWindowMs)
    this.#isScheduled = false
    flush()
  }
}
