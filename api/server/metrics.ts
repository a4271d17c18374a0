import { formatMetrics, type MetricSample } from '../resource/metrics.ts'
import type { RequestInfo } from './request/request-info.ts'

export type { MetricSample } from '../resource/metrics.ts'

/** Upstream's buckets of apiserver_request_duration_seconds, thinned. */
const durationSeconds = [0.005, 0.025, 0.05, 0.1, 0.2, 0.4, 0.8, 1.5, 3, 6, 10, 30, 60]
/** Those of apiserver_request_sli_duration_seconds: rules ask for 1, 5 and 30. */
const objectiveSeconds = [0.05, 0.1, 0.4, 1, 5, 30]
/** A request is counted once, for both. */
const bucketsSeconds = [...new Set([...durationSeconds, ...objectiveSeconds])].sort((one, other) => one - other)
const methodOfVerb = new Map(Object.entries({ CREATE: 'POST', UPDATE: 'PUT', DELETECOLLECTION: 'DELETE' }))
/** Label sets that are counted on their own; further ones are counted under `other`. */
const maxSeries = 2000
/** Status codes that a series tells apart: pods and services answer with any, through the proxy. */
const maxCodes = 100
/** Characters of what a series is known by: the client chooses the names in it. */
const maxKeyLength = 256

/** Requests of one verb, resource and scope. */
interface Series {
  labels: string
  /** By status code. */
  codes: Map<number, number>
  /** Of those that are not watches: how long they took. */
  buckets: number[]
  sum: number
  count: number
}

const newSeries = (labels: string): Series => {
  return { labels, codes: new Map(), buckets: bucketsSeconds.map(() => 0), sum: 0, count: 0 }
}

/** A figure read when metrics are asked for. */
interface Gauge {
  name: string
  help: string
  read(): number
}

/** Counts of the API server in Prometheus' text format, under upstream's names. */
export class Metrics {
  #series = new Map<string, Series>()
  #other = newSeries('verb="other"')
  #gauges: Gauge[] = []
  #sources: (() => readonly MetricSample[])[] = []
  #refreshers: (() => Promise<void>)[] = []

  addGauge(gauge: Gauge): void {
    this.#gauges.push(gauge)
  }

  /** Figures of another part of the node, which may come and go. */
  addSource(read: () => readonly MetricSample[], refresh?: () => Promise<void>): void {
    this.#sources.push(read)
    if (refresh) this.#refreshers.push(refresh)
  }

  /** The text after all sources have refreshed their values. */
  async scrape(): Promise<string> {
    await Promise.all(this.#refreshers.map((refresh) => refresh()))
    return this.text()
  }

  observe(info: RequestInfo, code: number, seconds: number): void {
    const series = this.#seriesOf(info)
    const { codes } = series
    const counted = codes.has(code) || codes.size < maxCodes ? code : 0
    codes.set(counted, (codes.get(counted) ?? 0) + 1)
    if (info.verb === 'watch') return
    series.sum += seconds
    series.count++
    const bucket = bucketsSeconds.findIndex((bound) => seconds <= bound)
    if (bucket >= 0) series.buckets[bucket]!++
  }

  /** Labels are written once for each of the few there are: a request costs a look-up. */
  #seriesOf(info: RequestInfo): Series {
    const { verb, group, version, resource, subresource, namespace, name, isResource } = info
    const scope = name !== '' ? 2 : namespace !== '' ? 1 : 0
    const key = isResource ? `${verb}/${group}/${version}/${resource}/${subresource}/${scope}` : verb
    const known = this.#series.get(key)
    if (known) return known
    if (this.#series.size >= maxSeries || key.length >= maxKeyLength) return this.#other
    const made = newSeries(labelText(info))
    this.#series.set(key, made)
    return made
  }

  text(): string {
    const lines = [
      '# HELP apiserver_request_total Counter of apiserver requests broken out for each verb, resource and HTTP response code.',
      '# TYPE apiserver_request_total counter',
    ]
    const all = [...this.#series.values(), this.#other]
    for (const { labels, codes } of all) {
      for (const [code, count] of codes) lines.push(`apiserver_request_total{${labels},code="${code}"} ${count}`)
    }
    lines.push(
      '# HELP apiserver_request_duration_seconds Response latency distribution in seconds for each verb and resource.',
      '# TYPE apiserver_request_duration_seconds histogram',
    )
    for (const series of all.filter(({ count }) => count > 0)) {
      lines.push(...histogramLines('apiserver_request_duration_seconds', durationSeconds, series.labels, series))
    }
    for (const { name, help, read } of this.#gauges) {
      const [bare] = name.split('{')
      if (!lines.includes(`# TYPE ${bare} gauge`)) lines.push(`# HELP ${bare} ${help}`, `# TYPE ${bare} gauge`)
      lines.push(`${name} ${read()}`)
    }
    const samples = [...terminations(all), ...this.#sources.flatMap((read) => read())]
    return [...lines, ...objectiveLines(all), formatMetrics(samples)].join('\n')
  }
}

/** @param bounds some of `bucketsSeconds` */
function histogramLines(name: string, bounds: readonly number[], labels: string, series: Series): string[] {
  const { buckets, sum, count } = series
  let running = 0
  const lines = bucketsSeconds.flatMap((bound, index) => {
    running += buckets[index]!
    return bounds.includes(bound) ? `${name}_bucket{${labels},le="${bound}"} ${running}` : []
  })
  lines.push(
    `${name}_bucket{${labels},le="+Inf"} ${count}`,
    `${name}_sum{${labels}} ${sum}`,
    `${name}_count{${labels}} ${count}`,
  )
  return lines
}

/** The same durations as upstream's objectives read them: by the methods of HTTP, with the bounds that those name. */
function objectiveLines(all: readonly Series[]): string[] {
  const name = 'apiserver_request_sli_duration_seconds'
  const lines = [`# HELP ${name} How long requests for resources took.`, `# TYPE ${name} histogram`]
  // A client may send a method that is no verb and has the name that another gets here.
  const told = new Set<string>()
  for (const series of all) {
    if (series.count === 0 || !series.labels.includes('scope=') || series.labels.endsWith('scope=""')) continue
    const labels = series.labels.replace(/^verb="(\w+)"/, (_, verb) => `verb="${methodOfVerb.get(verb) ?? verb}"`)
    if (!told.has(labels)) lines.push(...histogramLines(name, objectiveSeconds, labels, series))
    told.add(labels)
  }
  return lines
}

/** Requests that the server gave up by itself. The 429 of an eviction is its budget's, and a proxy's codes are a pod's. */
function terminations(all: readonly Series[]): MetricSample[] {
  const own = all.filter(({ labels }) => !/subresource="(eviction|proxy)"/.test(labels))
  return [429, 504].map((code) => ({
    name: 'apiserver_request_terminations_total',
    help: 'Requests that were rejected because of load, or timed out.',
    type: 'counter',
    labels: { code: `${code}` },
    value: own.reduce((sum, { codes }) => sum + (codes.get(code) ?? 0), 0),
  }))
}

function labelText({ verb, group, version, resource, subresource, namespace, name, isResource }: RequestInfo): string {
  const quote = (text: string) => text.replace(/[\\"\n]/g, '_').slice(0, 64)
  if (!isResource) return `verb="${quote(verb.toUpperCase())}",group="",version="",resource="",subresource="",scope=""`
  const scope = name !== '' ? 'resource' : namespace !== '' ? 'namespace' : 'cluster'
  return `verb="${quote(verb.toUpperCase())}",group="${quote(group)}",version="${quote(version)}",resource="${quote(resource)}",subresource="${quote(subresource)}",scope="${scope}"`
}
