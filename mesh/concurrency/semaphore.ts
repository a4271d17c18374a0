/**
 * Room for a number of things at a time, or for their bytes. Who finds none waits its turn, the first come first; one
 * alone always has room.
 */
export class Semaphore {
  readonly #size: number
  #taken = 0
  #waiting: { size: number; enter: () => void }[] = []

  constructor(size: number) {
    this.#size = size
  }

  /** Undefined when there is room now. Rejects when the signal aborts before. What has entered has to `leave`. */
  enter(size = 1, signal?: AbortSignal): Promise<void> | undefined {
    signal?.throwIfAborted()
    if (this.#waiting.length > 0 || !this.#fits(size)) return this.#turn(size, signal)
    this.#taken += size
    return undefined
  }

  leave(size = 1): void {
    this.#taken -= size
    this.#admit()
  }

  /** Enters, does the task and leaves. */
  async run<T>(task: () => Promise<T>): Promise<T> {
    await this.enter()
    try {
      return await task()
    } finally {
      this.leave()
    }
  }

  #turn(size: number, signal: AbortSignal | undefined): Promise<void> {
    return new Promise((resolve, reject) => {
      const aborted = () => {
        this.#waiting = this.#waiting.filter((one) => one !== waiting)
        reject(signal!.reason)
        this.#admit()
      }
      const enter = () => {
        signal?.removeEventListener('abort', aborted)
        resolve()
      }
      const waiting = { size, enter }
      this.#waiting.push(waiting)
      signal?.addEventListener('abort', aborted, { once: true })
    })
  }

  #admit(): void {
    for (let next = this.#waiting[0]; next !== undefined && this.#fits(next.size); next = this.#waiting[0]) {
      this.#taken += next.size
      this.#waiting.shift()
      next.enter()
    }
  }

  #fits(size: number): boolean {
    return this.#taken === 0 || this.#taken + size <= this.#size
  }
}
