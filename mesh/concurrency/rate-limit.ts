const maxChunkBytes = 256 * 1024
/** A late timer must not lower the rate, so this much lost time is made up. */
const catchUpMs = 50

/** Shares one rate among several transfers. */
export class RateLimit {
  readonly #rate: () => number | undefined
  readonly #sleep: (ms: number) => Promise<void>
  #freeAtMs = 0

  /** @param rate in bytes per second; read for each chunk, so that a change applies to running uploads */
  constructor(rate: () => number | undefined, sleep: (ms: number) => Promise<void> = Bun.sleep) {
    this.#rate = rate
    this.#sleep = sleep
  }

  async *paced(content: Uint8Array): AsyncGenerator<Uint8Array> {
    for (let at = 0; at < content.byteLength;) {
      const rate = this.#rate() ?? Number.POSITIVE_INFINITY
      const chunk = content.subarray(at, at + Math.min(maxChunkBytes, Math.ceil(rate / 10)))
      const nowMs = performance.now()
      const startMs = Math.max(nowMs - catchUpMs, this.#freeAtMs)
      this.#freeAtMs = startMs + (1000 * chunk.byteLength) / rate
      if (startMs > nowMs) await this.#sleep(startMs - nowMs)
      at += chunk.byteLength
      yield chunk
    }
  }
}
