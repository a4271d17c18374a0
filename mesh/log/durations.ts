/** How long something took: how often and how long in all, and the newest of them for what the slow ones among them took. */
export class Durations {
  readonly #newest: Float64Array
  #count = 0
  #sumMs = 0

  constructor(maxKept = 512) {
    this.#newest = new Float64Array(maxKept)
  }

  add(durationMs: number): void {
    this.#newest[this.#count++ % this.#newest.length] = durationMs
    this.#sumMs += durationMs
  }

  /** Of all that was ever added. */
  get count(): number {
    return this.#count
  }

  /** Of all that was ever added. */
  get sumMs(): number {
    return this.#sumMs
  }

  /** What this fraction (0 to 1) of the kept ones did not exceed; undefined when there are none. */
  percentileMs(fraction: number): number | undefined {
    return percentileOf(this.#newest.subarray(0, this.#count), fraction)
  }

  /**
   * Like `percentileMs`, but counts the samples that are still missing from a full window as 0. A high percentile of a
   * few samples is their maximum, which a single outlier decides.
   */
  paddedPercentileMs(fraction: number): number {
    return percentileOf(this.#newest, fraction)!
  }
}

function percentileOf(samples: Float64Array, fraction: number): number | undefined {
  return samples.toSorted()[Math.min(Math.floor(samples.length * fraction), samples.length - 1)]
}
