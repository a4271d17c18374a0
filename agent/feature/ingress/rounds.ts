const firstRetryMs = 250
const lastRetryMs = 10_000

/** Work that looks at everything: done once for all that asked meanwhile, never twice at a time, again after a failure. */
export class Rounds {
  readonly #work: () => Promise<void>
  readonly #failed: (error: Error) => void
  #timer: ReturnType<typeof setTimeout> | undefined
  #running: Promise<void> | undefined
  #isAsked = false
  #isStopped = false
  #retryMs = firstRetryMs
  #notBeforeMs = 0

  constructor(work: () => Promise<void>, failed: (error: Error) => void) {
    this.#work = work
    this.#failed = failed
  }

  get isStopped(): boolean {
    return this.#isStopped
  }

  ask(): void {
    this.#isAsked = true
    if (this.#isStopped || this.#running || this.#timer) return
    this.#timer = setTimeout(
      () => {
        this.#timer = undefined
        this.#running = this.#run()
      },
      Math.max(0, this.#notBeforeMs - performance.now()),
    )
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    clearTimeout(this.#timer)
    await this.#running
  }

  async #run(): Promise<void> {
    this.#isAsked = false
    const beganMs = performance.now()
    try {
      await this.#work()
      this.#retryMs = firstRetryMs
      // It rests as long as it worked, so that a flood of changes leaves time for the rest of the node.
      this.#notBeforeMs = performance.now() + Math.min(500, performance.now() - beganMs)
    } catch (error) {
      if (!this.#isStopped) this.#failed(error as Error)
      this.#isAsked = true
      this.#notBeforeMs = performance.now() + this.#retryMs
      this.#retryMs = Math.min(lastRetryMs, this.#retryMs * 2)
    }
    this.#running = undefined
    if (this.#isAsked) this.ask()
  }
}
