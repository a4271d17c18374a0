/**
 * A weighted FIFO semaphore, for a number of tasks or of bytes. A request larger than the capacity runs when nothing
 * else does.
 */
export class Semaphore {
  readonly #size: number
  #taken = 0
  #waiting: { size: number; acquire: () => void }[] = []

  constructor(size: number) {
    this.#size = size
  }

  /**
   * Returns undefined if the capacity is available at once. Rejects if the signal aborts first. The caller must
   * `release`.
   */
  acquire(size = 1, signal?: AbortSignal): Promise<void> | undefined {
    signal?.throwIfAborted()
    if (this.#waiting.length > 0 || !this.#fits(size)) return this.#wait(size, signal)
    this.#taken += size
    return undefined
  }

  release(size = 1): void {
    this.#taken -= size
    this.#admit()
  }

  /** Runs the task while holding one unit. */
  async run<T>(task: () => Promise<T>): Promise<T> {
    await this.acquire()
    try {
      return await task()
    } finally {
      this.release()
    }
  }

  #wait(size: number, signal: AbortSignal | undefined): Promise<void> {
    return new Promise((resolve, reject) => {
      const aborted = () => {
        this.#waiting = this.#waiting.filter((one) => one !== waiting)
        reject(signal!.reason)
        this.#admit()
      }
      const acquire = () => {
        signal?.removeEventListener('abort', aborted)
        resolve()
      }
      const waiting = { size, acquire }
      this.#waiting.push(waiting)
      signal?.addEventListener('abort', aborted, { once: true })
    })
  }

  #admit(): void {
    for (let next = this.#waiting[0]; next !== undefined && this.#fits(next.size); next = this.#waiting[0]) {
      this.#taken += next.size
      this.#waiting.shift()
      next.acquire()
    }
  }

  #fits(size: number): boolean {
    return this.#taken === 0 || this.#taken + size <= this.#size
  }
}
