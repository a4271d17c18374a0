import { minRate } from './settings.ts'

/** The queueing delay above which bulk transfers slow down. LEDBAT (RFC 6817) allows the same. */
export const targetDelayMs = 100
/** Buffers make the throughput of a single second meaningless. */
const averagedSamples = 3
/** It takes this many samples without delay, in a row, to make up for one slowdown. */
const recoverySamples = 20
/** Without a recovery for this long, slowing down has not helped, and the line's capacity is measured again. */
const maxSamplesWithoutRecovery = 60

/**
 * Finds a rate that keeps the uplink's queue short, from one sample a second. The rate stays above half of the throughput that the
 * congested line had. A delay that remains then has another cause, and must not starve the transfer. Pure.
 */
export class CongestionControl {
  /** In bytes per second. */
  rate = Number.POSITIVE_INFINITY
  #capacity = Number.POSITIVE_INFINITY
  #throughputs: number[] = []
  #samplesWithoutRecovery = 0
  #clearSamples = 0

  /** An unknown delay is no reason to slow down, and ends an earlier slowdown. */
  sample(throughput: number, delayMs: number | undefined): void {
    this.#throughputs = [...this.#throughputs, throughput].slice(-averagedSamples)
    const average = this.#throughputs.reduce((sum, one) => sum + one) / this.#throughputs.length
    this.#samplesWithoutRecovery++
    if (delayMs === undefined) this.rate = Number.POSITIVE_INFINITY
    else if (delayMs > targetDelayMs) this.#slowDown(average)
    else this.#speedUp(average)
  }

  #slowDown(average: number): void {
    this.#clearSamples = 0
    if (this.#samplesWithoutRecovery > maxSamplesWithoutRecovery) {
      this.#samplesWithoutRecovery = 0
      this.rate = Number.POSITIVE_INFINITY
      this.#throughputs = []
      return
    }
    const isLineSlower = average < 0.8 * this.rate
    if (isLineSlower) this.#capacity = average
    this.rate = Math.max(minRate, this.#capacity / 2, 0.7 * Math.min(this.rate, average))
  }

  #speedUp(average: number): void {
    if (++this.#clearSamples >= recoverySamples) this.#samplesWithoutRecovery = 0
    // The longer the queue stays short, the more likely it is that the line has become faster.
    this.rate *= 1 + 0.002 * this.#clearSamples
    if (this.rate > 4 * Math.max(average, this.#capacity)) this.rate = Number.POSITIVE_INFINITY
  }
}
