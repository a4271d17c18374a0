import { createHistogram } from 'node:perf_hooks'
import type { MetricSample } from '../../../api/server/metrics.ts'
import { type Summary, summary } from '../../framework/metrics.ts'

/** The sampling interval. Shorter delays may go unnoticed. */
const resolutionMs = 50
/** Longer than the usual scrape intervals. */
const defaultLingerMs = 5 * 60_000 + 30_000

/**
 * Measures how long this process's event loop is blocked. Sampling wakes the process 20 times a second, so it starts with
 * the first read and stops when reads have stopped. `monitorEventLoopDelay` would add the interval to each sample, and
 * miss a delay that begins just after a read.
 */
export class LoopDelay {
  /** In nanoseconds. */
  readonly #histogram = createHistogram()
  #sumMs = 0
  #count = 0

  #sampleTimer: ReturnType<typeof setTimeout> | undefined
  #stopTimer: ReturnType<typeof setTimeout> | undefined

  constructor(private readonly lingerMs = defaultLingerMs) {}

  /** The quantiles cover the time since the last read. The sum and count cover all the time that was sampled. */
  read(): Summary {
    const { count, mean, max } = this.#histogram
    const quantile = (percent: number) => (count === 0 ? 0 : this.#histogram.percentile(percent) / 1e6)
    const [p50Ms, p99Ms, longestMs] = [quantile(50), quantile(99), count === 0 ? 0 : max / 1e6]
    if (count > 0) this.#sumMs += (count * mean) / 1e6
    this.#count += count
    this.#histogram.reset()
    if (this.#sampleTimer === undefined) this.#sample()
    clearTimeout(this.#stopTimer)
    this.#stopTimer = setTimeout(() => this.stop(), this.lingerMs).unref()
    return { p50Ms, p99Ms, longestMs, sumMs: this.#sumMs, count: this.#count }
  }

  stop(): void {
    clearTimeout(this.#stopTimer)
    clearTimeout(this.#sampleTimer)
    this.#sampleTimer = undefined
  }

  #sample(): void {
    const dueMs = performance.now() + resolutionMs
    this.#sampleTimer = setTimeout(() => {
      // The histogram takes only positive integers.
      this.#histogram.record(Math.max(1, Math.round((performance.now() - dueMs) * 1e6)))
      this.#sample()
    }, resolutionMs).unref()
  }
}

export function eventLoopMetrics(delays: Summary): MetricSample[] {
  const help = 'Event loop delay; quantiles since the last scrape.'
  return summary('skein_loop_delay_seconds', help, delays)
}
