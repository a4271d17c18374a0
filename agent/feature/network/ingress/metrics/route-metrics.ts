/** The totals of each Ingress and route, and their Prometheus samples. Pure. */
import type { MetricSample } from '../../../../../api/resource/metrics.ts'
import { counter, gauge, histogram } from '../../../../framework/metrics.ts'
import { byAge } from '../model/hosts.ts'
import type { Plan } from '../plan/plan.ts'
import { boundsMs, countKey, firstBucketIndex, statusClasses, sumIndex, unroutedKey } from './counting.ts'
import type { OpenConnections } from './report-server.ts'

/** The oldest objects have their own series, so that all nodes choose the same ones, and a new object displaces none. */
export const maxLabelledObjects = 250

interface Totals {
  kind: string
  namespace: string
  name: string
  counts: number[]
}

const totalsOf = (kind: string, namespace = '', name = ''): Totals => ({
  kind,
  namespace,
  name,
  counts: new Array(sumIndex + 1).fill(0),
})

export class RouteMetrics {
  #byKey = new Map([[unroutedKey, totalsOf('none')]])
  /** Objects beyond the limit, and deleted ones that a retired process still serves. */
  readonly #other = totalsOf('other')
  #open: OpenConnections[] = []

  /** Each series starts at zero, so that `rate()` sees an object's first error. */
  setObjects({ ingresses, ingressRoutes, routes }: Pick<Plan, 'ingresses' | 'ingressRoutes' | 'routes'>): void {
    const objects = [...ingresses, ...ingressRoutes, ...routes.map(({ route }) => route)]
    const before = this.#byKey
    this.#byKey = new Map([[unroutedKey, before.get(unroutedKey)!]])
    for (const object of objects.toSorted(byAge).slice(0, maxLabelledObjects)) {
      const key = countKey(object)
      this.#byKey.set(key, before.get(key) ?? totalsOf(object.kind!, object.metadata?.namespace, object.metadata?.name))
    }
  }

  add(key: string, increases: readonly number[]): void {
    const { counts } = this.#totals(key)
    for (const [index, increase] of increases.entries()) counts[index]! += increase
  }

  /** Takes the report of each process that responded. Without any, the number is unknown and is left out. */
  setOpen(reports: OpenConnections[]): void {
    this.#open = reports
  }

  samples(): MetricSample[] {
    const open = new Map<Totals, number>()
    for (const report of this.#open)
      for (const [key, count] of report) open.set(this.#totals(key), (open.get(this.#totals(key)) ?? 0) + count)
    return [...this.#byKey.values(), this.#other].flatMap((totals) =>
      samplesOf(totals, this.#open.length > 0 ? (open.get(totals) ?? 0) : undefined),
    )
  }

  #totals(key: string): Totals {
    return this.#byKey.get(key) ?? this.#other
  }
}

function samplesOf({ kind, namespace, name, counts }: Totals, open: number | undefined): MetricSample[] {
  const labels = { kind, namespace, name }
  const samples = [
    ...Object.keys(statusClasses).map((code, index) =>
      counter(
        'skein_ingress_requests_total',
        "Responses for an Ingress or route by status class, including the proxy's own errors.",
        counts[index]!,
        { kind, namespace, name, code },
      ),
    ),
    ...histogram(
      'skein_ingress_request_duration_seconds',
      "Time from a request's headers to its response's headers.",
      { boundsMs, counts: counts.slice(firstBucketIndex, sumIndex), sumMs: counts[sumIndex]! },
      labels,
    ),
  ]
  if (open === undefined) return samples
  const help = 'Requests in progress, WebSockets and TLS streams of an Ingress or route.'
  return [...samples, gauge('skein_ingress_open_connections', help, open, labels)]
}
