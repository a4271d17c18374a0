import { Counter, type MetricSample } from '../../resource/metrics.ts'
import type { Registry } from '../../resource/registry.ts'
import { apiservices } from '../../schema/generated/resources.ts'
import type { APIService } from '../../schema/generated/types/apiregistration-v1.ts'

/** Metrics for unavailable APIServices, derived from their conditions. Upstream: kube-aggregator. */
export class ApiServiceMetrics {
  readonly #registry: Registry
  readonly #losses = new Counter(
    'aggregator_unavailable_apiservice_total',
    'Times that a scrape found an APIService newly unavailable.',
  )
  /** The name and transition time of each APIService that was unavailable at the last scrape. */
  #counted = new Set<string>()

  constructor(registry: Registry) {
    this.#registry = registry
  }

  samples(): MetricSample[] {
    const before = this.#counted
    this.#counted = new Set()
    const all = this.#registry.view().list(apiservices, '') as unknown as APIService[]
    const gauges = all.map(({ metadata, status }): MetricSample => {
      const labels = { name: metadata!.name! }
      const lost = status?.conditions?.find((one) => one.type === 'Available' && one.status !== 'True')
      if (lost) {
        const loss = `${labels.name} ${lost.lastTransitionTime}`
        if (!before.has(loss)) this.#losses.add({ ...labels, reason: lost.reason ?? '' })
        this.#counted.add(loss)
      }
      const help = 'Whether an APIService is unavailable: 1 or 0.'
      return { name: 'aggregator_unavailable_apiservice', help, type: 'gauge', labels, value: lost ? 1 : 0 }
    })
    return [...gauges, ...this.#losses.samples()]
  }
}
