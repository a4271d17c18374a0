import type { MetricSample } from '../../api/server/metrics.ts'

type Labels = Record<string, string>

/** A value as it is now, which may rise and fall. */
export function gauge(name: string, help: string, value: number, labels?: Labels): MetricSample {
  return { name, help, type: 'gauge', labels, value }
}

/** What only grows, since the start. */
export function counter(name: string, help: string, value: number, labels?: Labels): MetricSample {
  return { name, help, type: 'counter', labels, value }
}

/** Durations: quantiles, their sum and their number. */
export interface Summary {
  p50Ms: number
  p99Ms: number
  longestMs: number
  sumMs: number
  count: number
}

/** The lines of a summary, in seconds. */
export function summary(name: string, help: string, of: Summary): MetricSample[] {
  const line = { name, help, type: 'summary' } as const
  const quantiles = { '0.5': of.p50Ms, '0.99': of.p99Ms, '1': of.longestMs }
  return [
    ...Object.entries(quantiles).map(([quantile, ms]) => ({ ...line, labels: { quantile }, value: ms / 1000 })),
    { ...line, suffix: '_sum', value: of.sumMs / 1000 },
    { ...line, suffix: '_count', value: of.count },
  ]
}
