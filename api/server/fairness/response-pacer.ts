/** Requests of one flow that wait for seats. A controller that starts has a list for each of its kinds, a few dozen at most. */
const crowd = 64
/** A crowd that is served within this time was a burst. */
const graceMs = 1000
/** A runaway's pieces take this many times as long as they compute. */
const slowdown = 16

/**
 * Slows the long answers of a flow that asks without end. Fair turns alone leave it all the time that nobody else wants, and the
 * garbage of that work stops everybody whenever it is collected.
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

  /** How long the next piece has to wait; it is counted as done then. */
  delayMs(costUs: number, nowMs: number): number {
    if (nowMs - this.#crowdedSinceMs < graceMs) return 0
    const atMs = Math.max(nowMs, this.#freeAtMs)
    this.#freeAtMs = atMs + (slowdown * costUs) / 1000
    return atMs - nowMs
  }
}
