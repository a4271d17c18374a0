import type { Raft } from '../raft.ts'

/** The parts of the core that deal with time. */
type Timed = Pick<Raft, 'pass' | 'tick' | 'stalled' | 'ticksUntilDue'>

export interface DeadlineTimerOptions {
  clock: { monotonicMs(): number }
  tickMs: number
  /** The timer has fired. The owner calls `tick`, handles the effects and calls `arm`. */
  due(): void
  /** Calls once after this time, unless the returned function is called before. */
  after(delayMs: number, act: () => void): () => void
}

/** Keeps a timer from firing just before its deadline, and limits how often it can fire. */
const marginTicks = 0.02
/** More late ticks in a row are no stall but a slow process. It would wait forever for a tick that is on time. */
const maxLateTicks = 10

/**
 * Supplies the core with time, and sleeps until the core's next deadline. The core's time stops while the timer is more
 * than a tick overdue, so a stall of this process is never taken for the silence of others.
 */
export class DeadlineTimer {
  readonly #core: Timed
  readonly #options: DeadlineTimerOptions
  /** The moment up to which the core was told the time. */
  #toldMs: number
  #dueMs = Number.POSITIVE_INFINITY
  #lateInARow = 0
  #cancel: (() => void) | undefined

  constructor(core: Timed, options: DeadlineTimerOptions) {
    this.#core = core
    this.#options = options
    this.#toldMs = options.clock.monotonicMs()
  }

  /** Call before each input. */
  pass(): void {
    this.#core.pass(this.#takeTicks())
  }

  tick(): void {
    const { clock, tickMs } = this.#options
    const lateTicks = (clock.monotonicMs() - this.#dueMs) / tickMs
    const ticks = this.#takeTicks()
    this.stop()
    if (lateTicks > 1) this.#core.stalled(lateTicks)
    this.#lateInARow = lateTicks > 1 ? this.#lateInARow + 1 : 0
    this.#core.tick(lateTicks > 1 && this.#lateInARow <= maxLateTicks, ticks)
  }

  /** Call after the effects were taken. A deadline that has moved back costs one idle tick, which is cheaper than a new timer for each input. */
  arm(): void {
    const { clock, tickMs, due, after } = this.#options
    const delayMs = (this.#core.ticksUntilDue + marginTicks) * tickMs
    const dueMs = clock.monotonicMs() + delayMs
    if (dueMs >= this.#dueMs - marginTicks * tickMs) return
    this.stop()
    this.#dueMs = dueMs
    this.#cancel = after(delayMs, due)
  }

  stop(): void {
    this.#cancel?.()
    this.#cancel = undefined
    this.#dueMs = Number.POSITIVE_INFINITY
  }

  #takeTicks(): number {
    const { clock, tickMs } = this.#options
    const nowMs = clock.monotonicMs()
    const passedMs = Math.max(Math.min(nowMs, this.#dueMs + tickMs) - this.#toldMs, 0)
    this.#toldMs = nowMs
    return passedMs / tickMs
  }
}
