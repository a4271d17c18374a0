import type { MetricSample } from '../../api/server/metrics.ts'

type Labels = Record<string, string>

/** A value as it is now, which may rise and fall. */
export function gauge(name: string, help: string, value: number, labels?: Labels): MetricSample {
  return { name, help, type: 'gauge', labels, value }
}

/** A value that only increases while the process runs. */
export function counter(name: string, help: string, value: number, labels?: Labels): MetricSample {
  return { name, help, type: 'counter', labels, value }
}

/** Quantiles, sum and count of durations. */
export interface Summary {
  p50Ms: number
  p99Ms: number
  longestMs: number
  sumMs: number
  count: number
}

/** The samples of a Prometheus summary, in seconds. */
export function summary(name: string, help: string, of: Summary): MetricSample[] {
  const line = { name, help, type: 'summary' } as const
  const quantiles = { '0.5': of.p50Ms, '0.99': of.p99Ms, '1': of.longestMs }
  return [
    ...Object.entries(quantiles).map(([quantile, ms]) => ({ ...line, labels: { quantile }, value: ms / 1000 })),
    { ...line, suffix: '_sum', value: of.sumMs / 1000 },
    { ...line, suffix: '_count', value: of.count },
  ]
}

/** Durations in buckets. Each is counted in one bucket only, and the last bound is infinite. */
export interface Buckets {
  boundsMs: readonly number[]
  counts: readonly number[]
  sumMs: number
}

/** The samples of a Prometheus histogram, in seconds. */
export function histogram(name: string, help: string, of: Buckets, labels?: Labels): MetricSample[] {
  const line = { name, help, type: 'histogram' } as const
  let count = 0
  const buckets = of.boundsMs.map((boundMs, index): MetricSample => {
    count += of.counts[index]!
    const le = Number.isFinite(boundMs) ? String(boundMs / 1000) : '+Inf'
    return { ...line, suffix: '_bucket', labels: { ...labels, le }, value: count }
  })
  return [
    ...buckets,
    { ...line, suffix: '_sum', labels, value: of.sumMs / 1000 },
    { ...line, suffix: '_count', labels, value: count },
  ]
}
