/**
 * A flow with this many queued requests is overloading the server. A starting controller sends a few dozen lists at
 * most.
 */
const crowd = 64
/** A backlog that clears within this time was only a burst. */
const graceMs = 1000
/** Each chunk for an overloading flow is delayed to this multiple of its CPU time. */
const slowdown = 16

/**
 * Slows down the large responses of a flow that sends requests without pause. Fair queuing alone would give it all idle
 * CPU time, and collecting the resulting garbage pauses every request.
 */
export class ResponsePacer {
  #waiting = 0
  #crowdedSinceMs = Number.POSITIVE_INFINITY
  #freeAtMs = 0

  /** Its requests that wait for a seat. */
  get waiting(): number {
    return this.#waiting
  }

  wait(nowMs: number): void {
    if (++this.#waiting === crowd) this.#crowdedSinceMs = nowMs
  }

  endWait(): void {
    if (--this.#waiting < crowd) this.#crowdedSinceMs = Number.POSITIVE_INFINITY
  }

  /** The delay before the next chunk. The chunk is accounted for at once. */
  delayMs(costUs: number, nowMs: number): number {
    if (nowMs - this.#crowdedSinceMs < graceMs) return 0
    const atMs = Math.max(nowMs, this.#freeAtMs)
    this.#freeAtMs = atMs + (slowdown * costUs) / 1000
    return atMs - nowMs
  }
}
