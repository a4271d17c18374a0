import { Signal } from '../concurrency/signal.ts'

/**
 * The longest batching delay. It has no timer: an overdue batch is written at the next `add`, when the disk is in use
 * anyway.
 */
const maxDelayMs = 1800_000

interface WriteBatcherOptions {
  /** A batch larger than this is written at once. */
  largeBytes: number
  /** Whether somebody is waiting for the data, in which case it is written at once. */
  isWanted?(): boolean
  /** Writes all that was added until now. */
  write(): Promise<void>
}

/**
 * Batches writes that nobody waits for and performs them in the background, because every write costs several disk
 * pages.
 */
export class WriteBatcher {
  readonly #options: WriteBatcherOptions
  /** Bytes that are not written yet, including the write in progress. */
  waitingBytes = 0
  /** The error of an earlier write. After it, nothing more is written. */
  failure: Error | undefined
  #added = 0
  #written = 0
  #isWriting = false
  #pause: { sinceMs: number; end: () => void } | undefined
  readonly #progress = new Signal()

  constructor(options: WriteBatcherOptions) {
    this.#options = options
  }

  /** There is more to write. */
  add(bytes: number): void {
    this.#added++
    this.waitingBytes += bytes
    if (!this.#isWriting) void this.#write()
    const isOver = performance.now() - (this.#pause?.sinceMs ?? Number.POSITIVE_INFINITY) > maxDelayMs
    if (this.waitingBytes > this.#options.largeBytes || isOver) this.writeNow()
  }

  /** Starts writing the pending batch now. */
  writeNow(): void {
    this.#pause?.end()
  }

  /** Resolves when all that was added before is written, whatever is added meanwhile. */
  async flush(): Promise<void> {
    for (const added = this.#added; this.#written < added && this.failure === undefined;) {
      this.writeNow()
      await this.#progress.next()
    }
    if (this.failure !== undefined) throw this.failure
  }

  async #write(): Promise<void> {
    const { largeBytes, isWanted, write } = this.#options
    this.#isWriting = true
    try {
      while (this.#written < this.#added) {
        if (this.waitingBytes <= largeBytes && isWanted?.() !== true) await this.#more()
        const [added, bytes] = [this.#added, this.waitingBytes]
        await write()
        this.#written = added
        this.waitingBytes -= bytes
        this.#progress.notify()
      }
    } catch (error) {
      this.failure = error as Error
      this.#progress.notify()
    } finally {
      this.#isWriting = false
    }
  }

  /** Resolves when the batch is large enough or is needed. */
  #more(): Promise<void> {
    return new Promise((resolve) => {
      const end = () => {
        this.#pause = undefined
        resolve()
      }
      this.#pause = { sinceMs: performance.now(), end }
    })
  }
}
