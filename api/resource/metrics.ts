/** One sample of a Prometheus metric. */
export interface MetricSample {
  name: string
  help: string
  type: 'counter' | 'gauge' | 'summary' | 'histogram'
  /** The series of a summary or histogram. Absent for a summary's quantiles. */
  suffix?: '_sum' | '_count' | '_bucket'
  labels?: Record<string, string>
  value: number
}

type Labels = Record<string, string>

/** The most label sets per metric. Further sets share one series without labels. */
const maxSeries = 1000

/** A value for each label set, with one overflow value once the limit is reached. */
class Series<Value> {
  readonly #known = new Map<string, { labels: Labels; value: Value }>()
  readonly #make: () => Value

  constructor(make: () => Value) {
    this.#make = make
  }

  of(labels: Labels): { labels: Labels; value: Value } {
    const isFull = this.#known.size >= maxSeries
    const key = Object.values(labels).join('\n')
    const known = this.#known.get(key) ?? (isFull ? this.#known.get('') : undefined)
    if (known) return known
    const made = { labels: isFull ? {} : labels, value: this.#make() }
    this.#known.set(isFull ? '' : key, made)
    return made
  }

  values(): Iterable<{ labels: Labels; value: Value }> {
    return this.#known.values()
  }
}

/** Counts by labels. */
export class Counter {
  readonly #series = new Series(() => ({ count: 0 }))
  readonly #of: Pick<MetricSample, 'name' | 'help'>

  constructor(name: string, help: string) {
    this.#of = { name, help }
  }

  add(labels: Labels = {}, count = 1): void {
    this.#series.of(labels).value.count += count
  }

  samples(): MetricSample[] {
    return Array.from(this.#series.values(), ({ labels, value }) => ({
      ...this.#of,
      type: 'counter' as const,
      labels,
      value: value.count,
    }))
  }
}

/** A histogram of durations, by labels. */
export class Histogram {
  readonly #series: Series<{ buckets: number[]; sum: number; count: number }>
  readonly #of: Pick<MetricSample, 'name' | 'help'>
  readonly #bounds: readonly number[]

  constructor(name: string, help: string, boundsSeconds: readonly number[]) {
    this.#of = { name, help }
    this.#bounds = boundsSeconds
    this.#series = new Series(() => ({ buckets: boundsSeconds.map(() => 0), sum: 0, count: 0 }))
  }

  observe(labels: Labels, seconds: number): void {
    this.observerOf(labels)(seconds)
  }

  /** Observes how long the work takes, also when it fails. */
  async time<Result>(labels: Labels, work: () => Promise<Result>): Promise<Result> {
    const startMs = performance.now()
    try {
      return await work()
    } finally {
      this.observe(labels, secondsSince(startMs))
    }
  }

  /** The number of observations, as a separate counter. */
  counts(name: string, help: string): MetricSample[] {
    const type = 'counter'
    return Array.from(this.#series.values(), ({ labels, value }) => ({ name, help, type, labels, value: value.count }))
  }

  /** Returns an observer for a hot path, which looks up the labels only once. */
  observerOf(labels: Labels): (seconds: number) => void {
    const { value } = this.#series.of(labels)
    const bounds = this.#bounds
    return (seconds) => {
      value.sum += seconds
      value.count++
      for (let index = bounds.length - 1; index >= 0 && seconds <= bounds[index]!; index--) value.buckets[index]!++
    }
  }

  samples(): MetricSample[] {
    const one = { ...this.#of, type: 'histogram' as const }
    return Array.from(this.#series.values()).flatMap(({ labels, value: { buckets, sum, count } }) => [
      ...this.#bounds.map((bound, index) => ({
        ...one,
        suffix: '_bucket' as const,
        labels: { ...labels, le: String(bound) },
        value: buckets[index]!,
      })),
      { ...one, suffix: '_bucket' as const, labels: { ...labels, le: '+Inf' }, value: count },
      { ...one, suffix: '_sum' as const, labels, value: sum },
      { ...one, suffix: '_count' as const, labels, value: count },
    ])
  }
}

/** @param startMs of `performance.now()` */
export const secondsSince = (startMs: number): number => (performance.now() - startMs) / 1000

/** Bucket bounds that start at `first` and double each time. */
export const exponentialBuckets = (first: number, length: number): number[] =>
  Array.from({ length }, (_, index) => first * 2 ** index)

export const metricsContentType = 'text/plain; version=0.0.4; charset=utf-8'

/** Formats samples in the Prometheus text format, grouped by metric name. */
export function formatMetrics(samples: readonly MetricSample[]): string {
  const lines: string[] = []
  for (const family of Map.groupBy(samples, ({ name }) => name).values()) {
    lines.push(formatMetricHeader(family[0]!))
    for (const { name, suffix = '', labels = {}, value } of family) {
      const pairs = formatMetricLabels(labels)
      lines.push(`${name}${suffix}${pairs && `{${pairs}}`} ${value}\n`)
    }
  }
  return lines.join('')
}

export const formatMetricHeader = ({ name, help, type }: Pick<MetricSample, 'name' | 'help' | 'type'>): string =>
  `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n`

/** Without the braces. */
export function formatMetricLabels(labels: Labels): string {
  let text = ''
  for (const name in labels) text += `${text && ','}${name}="${labels[name]!.replace(/[\\"\n]/g, '_')}"`
  return text
}
