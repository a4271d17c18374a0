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
