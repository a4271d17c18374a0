import { Signal } from '../concurrency/signal.ts'

/**
 * What comes within this time goes along, and the disk is free for those who are waited for. Then it goes with the next that
 * comes: the disk is awake for that one anyway.
 */
const gatherMs = 1800_000

interface GatheringOptions {
  /** This much does not wait to be written. */
  largeBytes: number
  /** Somebody waits for it, whatever it is. */
  isWanted?(): boolean
  /** Writes all that was added until now. */
  write(): Promise<void>
}

/** Writes in the background what nobody waits for, gathered, since each write costs some pages of the disk. */
export class WriteBatcher {
  readonly #options: GatheringOptions
  /** Not written yet, what is being written included. */
  waitingBytes = 0
  /** Of an earlier write; nothing is written any more. */
  failure: Error | undefined
  #added = 0
  #written = 0
  #isWriting = false
  #pause: { sinceMs: number; end: () => void } | undefined
  readonly #progress = new Signal()

  constructor(options: GatheringOptions) {
    this.#options = options
  }

  /** There is more to write. */
  add(bytes: number): void {
    this.#added++
    this.waitingBytes += bytes
    if (!this.#isWriting) void this.#write()
    const isOver = performance.now() - (this.#pause?.sinceMs ?? Number.POSITIVE_INFINITY) > gatherMs
    if (this.waitingBytes > this.#options.largeBytes || isOver) this.hurry()
  }

  /** What waits is written now: somebody wants it to be durable, or to have it. */
  hurry(): void {
    this.#pause?.end()
  }

  /** Resolves when all that was added before is written, whatever is added meanwhile. */
  async flush(): Promise<void> {
    for (const added = this.#added; this.#written < added && this.failure === undefined; ) {
      this.hurry()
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
        this.#progress.ring()
      }
    } catch (error) {
      this.failure = error as Error
      this.#progress.ring()
    } finally {
      this.#isWriting = false
    }
  }

  /** Resolves when enough has come, or it is wanted. */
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
