import type { Client } from '../../../../api/client/client.ts'
import { isReason } from '../../../../api/object/api-error.ts'
import { selectorText } from '../../../../api/object/selector-text.ts'
import { millisOf } from '../../../../api/object/time.ts'
import type {
  CrossVersionObjectReference,
  MetricIdentifier,
} from '../../../../api/schema/generated/types/autoscaling-v2.ts'
import { podmetrics } from '../../../../api/schema/metrics-resources.ts'
import type { ClusterAuthority } from '../../controller-runtime/cluster-authority.ts'
import { messageOf } from '../../controller-runtime/writer.ts'
import type { ResourceRef } from '../../object/types.ts'
import { exactMillis, type Measurements, type PodMetrics } from './measurement.ts'

/** What a custom metric without a window was measured over. */
const defaultWindowMs = 60_000

/** MetricValue and ExternalMetricValue, as far as they are read. */
interface MetricValue {
  describedObject?: { name?: string }
  timestamp?: string
  windowSeconds?: number
  /** Of custom.metrics.k8s.io/v1beta1. */
  window?: number
  value?: string | number
}

export interface MetricSourcesOptions {
  client: Client
  /** Absent: only the cluster's own figures are there. */
  readMetrics?: ClusterAuthority['readMetrics']
  /** Throws for a kind that nobody serves. */
  resourceOf: (reference: CrossVersionObjectReference) => ResourceRef
  namespace: string
  /** Of the workload's pods. */
  selector: string
}

/**
 * One autoscaler's client of the three metrics APIs, for one sync. All methods reject with upstream's messages.
 * Source: pkg/controller/podautoscaler/metrics/client.go and k8s.io/metrics/pkg/client.
 */
export class MetricSources {
  readonly #options: MetricSourcesOptions
  #ofPods: Promise<PodMetrics[]> | undefined

  constructor(options: MetricSourcesOptions) {
    this.#options = options
  }

  get namespace(): string {
    return this.#options.namespace
  }

  /** CPU and memory of the containers of all pods. */
  ofPods(): Promise<PodMetrics[]> {
    this.#ofPods ??= this.#readPods()
    return this.#ofPods
  }

  /** A metric that each pod has. */
  async ofEachPod(metric: MetricIdentifier): Promise<Measurements> {
    const { selector } = this.#options
    const values = await this.#custom(['pods', '*', metric.name], metric, selector)
    return new Map(
      values.map(({ describedObject, timestamp, windowSeconds, window, value }) => {
        const seconds = windowSeconds ?? window
        const windowMs = seconds === undefined ? defaultWindowMs : seconds * 1000
        return [describedObject?.name ?? '', { millis: amountOf(value), atMs: millisOf(timestamp), windowMs }]
      }),
    )
  }

  async ofObject(metric: MetricIdentifier, reference: CrossVersionObjectReference): Promise<bigint> {
    const isNamespace = reference.kind === 'Namespace' && !reference.apiVersion?.includes('/')
    const values = await this.#custom(
      isNamespace ? ['metrics', metric.name] : [this.#nameOf(reference), reference.name, metric.name],
      metric,
    )
    if (values.length !== 1) {
      throw unread(
        'custom',
        `the custom metrics API server returned ${values.length} results when we asked for exactly one`,
      )
    }
    return amountOf(values[0]!.value)
  }

  /** Of something outside the cluster: one for each series that the selector finds. */
  async external({ name, selector }: MetricIdentifier): Promise<bigint[]> {
    const api = { group: 'external.metrics.k8s.io', versions: ['v1beta1'] }
    const values = await this.#read('external', api, [name], { labelSelector: selectorText(selector) })
    return values.map(({ value }) => amountOf(value))
  }

  async #readPods(): Promise<PodMetrics[]> {
    const { client, readMetrics, namespace, selector } = this.#options
    const { group, version, resource } = podmetrics
    try {
      const path = pathOf(namespace, [resource], { labelSelector: selector })
      // The cluster measures by itself, unless an APIService names another server.
      const answer = await readMetrics?.({ group, versions: [version], path })
      const items = answer
        ? itemsOf<PodMetrics>(answer)
        : (await client.resource(podmetrics, namespace).list({ labelSelector: selector })).items
      if (items.length > 0) return items
    } catch (error) {
      throw unread('resource', isReason(error, 'NotFound') ? unserved(`${resource}.${group}`) : messageOf(error))
    }
    throw new Error('no metrics returned from resource metrics API')
  }

  #custom(names: string[], { selector }: MetricIdentifier, labelSelector = ''): Promise<MetricValue[]> {
    const api = { group: 'custom.metrics.k8s.io', versions: ['v1beta2', 'v1beta1'] }
    return this.#read('custom', api, names, { labelSelector, metricLabelSelector: selectorText(selector) })
  }

  async #read(
    what: 'custom' | 'external',
    { group, versions }: { group: string; versions: string[] },
    names: string[],
    query: Record<string, string>,
  ): Promise<MetricValue[]> {
    const { readMetrics, namespace } = this.#options
    let answer: unknown
    try {
      answer = await readMetrics?.({ group, versions, path: pathOf(namespace, names, query) })
      if (answer === undefined) throw new Error(unserved(`${names.at(-1)}.${group}`))
    } catch (error) {
      throw unread(what, messageOf(error))
    }
    const items = itemsOf<MetricValue>(answer)
    if (items.length === 0) throw new Error(`no metrics returned from ${what} metrics API`)
    return items
  }

  /** `deployments.apps` */
  #nameOf(reference: CrossVersionObjectReference): string {
    try {
      const { group, resource } = this.#options.resourceOf(reference)
      return group === '' ? resource : `${resource}.${group}`
    } catch (error) {
      const { group } = { group: reference.apiVersion?.split('/').at(-2) }
      const kind = group ? `${reference.kind}.${group}` : reference.kind
      throw unread('custom', `unable to map kind ${kind} to resource: ${messageOf(error)}`)
    }
  }
}

const unread = (what: string, why: string) => new Error(`unable to fetch metrics from ${what} metrics API: ${why}`)
const unserved = (what: string) => `the server could not find the requested resource (get ${what})`

/** Names are users' text: each stays one segment. */
function pathOf(namespace: string, names: readonly string[], query: Record<string, string>): string {
  if (names.some((name) => name === '.' || name === '..')) throw new Error('a metric cannot be called . or ..')
  const path = ['namespaces', namespace, ...names].map(encodeURIComponent).join('/')
  const asked = new URLSearchParams(Object.entries(query).filter(([, value]) => value !== '')).toString()
  return asked === '' ? path : `${path}?${asked}`
}

function itemsOf<T>(answer: unknown): T[] {
  const { items } = answer as { items?: unknown }
  return Array.isArray(items) ? items.filter((item) => typeof item === 'object' && item !== null) : []
}

const amountOf = (value: string | number | undefined) => exactMillis(value === undefined ? undefined : String(value))
