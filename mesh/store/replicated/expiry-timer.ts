import type { Clock } from '../../clock/clock.ts'
import type { CommittedLog } from '../../log/committed-log.ts'
import type { Logger } from '../../logger/logger.ts'
import type { Waiters } from './waiters.ts'

interface ExpiryTimerOptions {
  log: CommittedLog
  clock: Clock
  logger: Logger
  /** The cluster time at which the next key expires. Undefined if there is none, or the store has stopped. */
  nextMs(): number | undefined
  /** The number of blocks that the store has applied. */
  applied(): number
  waiters: Waiters
}

const maxDelayMs = 3600_000

/** Makes keys expire on time even if nothing else is written. */
export class ExpiryTimer {
  readonly #options: ExpiryTimerOptions
  #timer: ReturnType<typeof setTimeout> | undefined

  constructor(options: ExpiryTimerOptions) {
    this.#options = options
  }

  /** Call it whenever `nextMs` may have changed. */
  update(): void {
    clearTimeout(this.#timer)
    const nextMs = this.#options.nextMs()
    if (nextMs === undefined) return
    const delayMs = Math.min(Math.max(nextMs - this.#options.clock.nowMs(), 0) + 1, maxDelayMs)
    this.#timer = setTimeout(() => this.expire(), delayMs)
    this.#timer.unref?.()
  }

  /** Commits an empty operation if a key is due. That advances the log's time, so the same keys expire on every node. */
  async expire(): Promise<void> {
    const nextMs = this.#options.nextMs()
    if (nextMs === undefined || nextMs > this.#options.clock.nowMs()) return this.update()
    const { log, logger, applied, waiters } = this.#options
    const before = applied()
    await log.propose(new Uint8Array()).then(
      () => waiters.until(() => applied() > before),
      (error: Error) => logger.warn('keys could not be expired', { error: error.message }),
    )
  }
}
