import { Backoff, type BackoffPolicy } from '../clock/backoff.ts'

/** Milliseconds until the next run. Without a number, the next run waits for `wake`. */
// biome-ignore lint/suspicious/noConfusingVoidType: a function that never asks for another run returns nothing
export type Requeue = number | undefined | void

export interface ReconcilerOptions {
  /** Brings everything up to date, whatever woke the reconciler. */
  reconcile(): Requeue | Promise<Requeue>
  /** Reports what `reconcile` threw. Not called after `stop`. */
  failed(error: Error): void
  /** The delay before a retry: a back-off, or constant milliseconds. */
  retry: BackoffPolicy | number
  /** Whether `wake` waits for the retry delay. Use it where wake-ups are frequent and a failed run is expensive. */
  delaysWakeAfterFailure?: boolean
  /** The least pause after a successful run of this duration, so that a flood of wake-ups leaves CPU time for the node. */
  cooldownMs?(durationMs: number): number
}

/**
 * Runs one function when woken or after the delay that it asks for, never twice at a time, and again after a failure. Wake-ups
 * that arrive before a run starts share that run. It is idle, without a timer, until it is first woken.
 */
export class Reconciler {
  readonly #options: ReconcilerOptions
  readonly #backoff: Backoff
  #running: Promise<void> | undefined
  #timer: ReturnType<typeof setTimeout> | undefined
  /** By `performance.now()`: when the next run is wanted, and when it may start at the earliest. */
  #dueMs = Number.POSITIVE_INFINITY
  #notBeforeMs = 0
  #isStopped = false

  constructor(options: ReconcilerOptions) {
    const { retry } = options
    this.#options = options
    this.#backoff = new Backoff(typeof retry === 'number' ? { firstMs: retry, maxMs: retry } : retry)
  }

  get isStopped(): boolean {
    return this.#isStopped
  }

  /** Asks for a run soon, or after the current run. Never calls `reconcile` synchronously. */
  wake(): void {
    this.wakeAfter(0)
  }

  /** Asks for a run after this delay at the latest. A run that starts earlier replaces it. */
  wakeAfter(delayMs: number): void {
    const dueMs = performance.now() + delayMs
    if (dueMs >= this.#dueMs) return
    this.#dueMs = dueMs
    this.#schedule()
  }

  /** Runs without any delay, after the current run if there is one. Resolves when that run has ended, even in failure. */
  async runNow(): Promise<void> {
    if (this.#running) await this.#running
    await (this.#running ?? this.#run())
  }

  /** No run starts from now on. Resolves when the current run has ended. */
  async stop(): Promise<void> {
    this.#isStopped = true
    clearTimeout(this.#timer)
    await this.#running
  }

  #schedule(): void {
    if (this.#isStopped || this.#running || this.#dueMs === Number.POSITIVE_INFINITY) return
    clearTimeout(this.#timer)
    const delayMs = Math.round(Math.max(this.#dueMs, this.#notBeforeMs) - performance.now())
    this.#timer = setTimeout(() => void this.#run(), Math.min(maxTimerMs, Math.max(0, delayMs)))
  }

  async #run(): Promise<void> {
    if (this.#isStopped) return
    const { reconcile, failed, cooldownMs, delaysWakeAfterFailure } = this.#options
    const ended = Promise.withResolvers<void>()
    this.#running = ended.promise
    clearTimeout(this.#timer)
    this.#dueMs = Number.POSITIVE_INFINITY
    const startMs = performance.now()
    try {
      const requeueMs = await reconcile()
      this.#backoff.reset()
      this.#notBeforeMs = performance.now() + (cooldownMs?.(performance.now() - startMs) ?? 0)
      if (typeof requeueMs === 'number') this.wakeAfter(requeueMs)
    } catch (error) {
      const retryMs = this.#backoff.nextMs()
      this.#notBeforeMs = delaysWakeAfterFailure ? performance.now() + retryMs : 0
      this.wakeAfter(retryMs)
      if (!this.#isStopped) failed(error instanceof Error ? error : new Error(String(error)))
    } finally {
      this.#running = undefined
      this.#schedule()
      ended.resolve()
    }
  }
}

/** `setTimeout` fires at once beyond this delay. A run that comes early does no harm. */
const maxTimerMs = 2 ** 31 - 1
