import { Backoff } from '../clock/backoff.ts'
import type { Clock } from '../clock/clock.ts'
import type { Main } from './options.ts'

const tickMs = 1000
/** The quorum counts as lost when no probe has succeeded for this long. */
const lostMs = 3000
/** A branch needs this much probing, which outlasts an ordinary election, and this much silence of the leader. */
const [minProbingMs, minSilenceMs] = [5000, 15_000]
/** A slow line may leave such gaps between responses, and still count as stable. */
const maxGapMs = 10_000
const firstStableMs = 10_000
const maxStallMs = 10_000
/** Per tick, so that the longest stall is forgotten after 100 s. */
const stallDecayMs = 100

/** Probes main's quorum once a second while started. Time is counted in ticks, so that a stalled process concludes nothing. */
export class QuorumMonitor {
  /** Do not wait for the leader's silence to reach 15 s. */
  isUrgent = false
  /** How late recent ticks were, because this process did not run. */
  stallMs = 0
  readonly #main: Main
  readonly #clock: Clock
  readonly #changed: () => void
  readonly #backoff = new Backoff({ firstMs: 2 * firstStableMs, maxMs: 300_000 })
  #timer: ReturnType<typeof setInterval> | undefined
  #tickedMs = 0
  #isProbing = false
  #unansweredMs = 0
  /** For how long all probes have succeeded. Undefined if the last one has not. */
  #stableMs: number | undefined
  #neededMs = firstStableMs

  /** `changed` is called at each tick and each success. */
  constructor(main: Main, clock: Clock, changed: () => void) {
    this.#clock = clock
    this.#main = main
    this.#changed = changed
  }

  get isReachable(): boolean {
    return this.#stableMs !== undefined
  }

  /** The first probe is late, so the neighbours should start probing too. */
  get isDoubtful(): boolean {
    return !this.isReachable && this.#unansweredMs >= tickMs
  }

  get isLost(): boolean {
    return !this.isReachable && this.#unansweredMs >= lostMs
  }

  get isBranchDue(): boolean {
    if (this.#main.isOnlyVoter()) return false
    return this.#unansweredMs >= minProbingMs && (this.isUrgent || this.#main.silenceMs() >= minSilenceMs)
  }

  get failedMerges(): number {
    return this.#backoff.failures
  }

  /** Whether the quorum has responded for long enough to interrupt an opening for a merge. */
  isStable(extraMs = 0): boolean {
    return (this.#stableMs ?? 0) >= this.#neededMs + extraMs && this.#unansweredMs <= tickMs
  }

  mergeFailed(): void {
    this.#neededMs = this.#backoff.nextMs()
    this.#stableMs = undefined
  }

  start(): void {
    if (this.#timer) return
    this.stallMs = 0
    this.#tickedMs = this.#clock.monotonicMs()
    this.#timer = setInterval(() => this.#tick(), tickMs)
    void this.#probe()
  }

  /** Also forgets all results. */
  stop(): void {
    clearInterval(this.#timer)
    this.#timer = undefined
    this.#unansweredMs = 0
    this.#stableMs = undefined
    this.#neededMs = firstStableMs
    this.#backoff.reset()
    this.isUrgent = false
  }

  #tick(): void {
    const nowMs = this.#clock.monotonicMs()
    this.stallMs = Math.min(maxStallMs, Math.max(0, this.stallMs - stallDecayMs, nowMs - this.#tickedMs - tickMs))
    this.#tickedMs = nowMs
    this.#unansweredMs += tickMs
    if (this.#unansweredMs > maxGapMs) this.#stableMs = undefined
    if (this.#stableMs !== undefined) this.#stableMs += tickMs
    void this.#probe()
    this.#changed()
  }

  async #probe(): Promise<void> {
    if (this.#isProbing) return
    this.#isProbing = true
    try {
      await this.#main.probe()
      if (!this.#timer) return
      this.#unansweredMs = 0
      this.#stableMs ??= 0
      this.#changed()
    } catch {
      // The reason makes no difference.
      this.#stableMs = undefined
    } finally {
      this.#isProbing = false
    }
  }
}
