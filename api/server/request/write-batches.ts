export const maxBatchRequests = 64

/**
 * Lets the writes that arrive in one turn of the event loop start together. They then pass each step of the pipeline one
 * after the other, while its code and data are in the CPU's caches. That takes much less CPU time than alternating between
 * socket I/O and the whole pipeline. No request waits for others to arrive.
 */
export class WriteBatches {
  #start = Promise.withResolvers<void>()
  #size = 0

  /** Resolves, in order of arrival, when the ready sockets have been read or the batch is full. */
  join(): Promise<void> {
    const { promise } = this.#start
    this.#size++
    if (this.#size === 1) setImmediate(this.#release)
    if (this.#size === maxBatchRequests) this.#release()
    return promise
  }

  #release = (): void => {
    this.#start.resolve()
    this.#start = Promise.withResolvers()
    this.#size = 0
  }
}
