import { Signal } from '../../mesh/concurrency/signal.ts'
import type { Logger } from '../../mesh/logger/logger.ts'

const afterFailureMs = 60_000

/** Does something again and again, never twice at a time. */
export class Rounds {
  readonly #bell = new Signal()
  #isWoken = false
  #isStopped = false

  /** @param round resolves with the pause before the next one in ms; undefined: until `wake` */
  constructor(firstPauseMs: number | undefined, round: () => Promise<number | undefined>, log: Logger) {
    void this.#run(firstPauseMs, round, log)
  }

  /** A round begins now, or when the present one is over. */
  wake(): void {
    this.#isWoken = true
    this.#bell.ring()
  }

  /** A round under way is not waited for: it may wait for a server far away. */
  stop(): void {
    this.#isStopped = true
    this.wake()
  }

  async #run(firstPauseMs: number | undefined, round: () => Promise<number | undefined>, log: Logger): Promise<void> {
    for (let pauseMs = firstPauseMs; ; ) {
      if (!this.#isWoken) await this.#bell.next(pauseMs)
      if (this.#isStopped) return
      this.#isWoken = false
      pauseMs = await round().catch((error: Error) => {
        if (!this.#isStopped) log.warn('a round has failed, and is done again', { error: error.message })
        return afterFailureMs
      })
    }
  }
}
