/** How soon the rules of services are in force. Upstream: pkg/proxy/metrics. */
import { exponentialBuckets, Histogram, type MetricSample } from '../../../api/resource/metrics.ts'
import type { EndpointSlice } from '../../../api/schema/generated/types/discovery-v1.ts'

const labels = { ip_family: 'IPv4' }
const triggerAnnotation = 'endpoints.kubernetes.io/last-change-trigger-time'

const syncs = new Histogram(
  'kubeproxy_sync_proxy_rules_duration_seconds',
  'How long a transaction on the rules of services took.',
  exponentialBuckets(0.001, 15),
)
const programming = new Histogram(
  'kubeproxy_network_programming_duration_seconds',
  'From the change of a pod or service, told in whole seconds, until the rules of this node follow it.',
  [0.25, 0.5, 1, 2, 3, 5, 10, 20, 30, 60, 120, 300],
)

export const timedSync = <Result>(apply: () => Promise<Result>): Promise<Result> => syncs.time(labels, apply)

export const proxyMetrics = (): MetricSample[] => [...syncs.figures(), ...programming.figures()]

/** Changes of endpoints on their way into the kernel. */
export class ProgrammingTimes {
  /** What changed earlier did not wait for this process. */
  readonly #startMs = Date.now()
  /** The newest change of each service that was counted. */
  readonly #countedMs = new Map<string, number>()
  readonly #pendingMs: number[] = []

  /** The rules of a service are made from these; none when it is gone. */
  saw(service: string, slices: readonly EndpointSlice[]): void {
    if (slices.length === 0) this.#countedMs.delete(service)
    for (const { metadata } of slices) {
      const changedMs = Date.parse(metadata?.annotations?.[triggerAnnotation] ?? '')
      if (!(changedMs > (this.#countedMs.get(service) ?? this.#startMs))) continue
      this.#countedMs.set(service, changedMs)
      this.#pendingMs.push(changedMs)
    }
  }

  /** All that was seen so far is in force once this resolves. */
  async until(applied: Promise<void> | undefined): Promise<void> {
    const changesMs = this.#pendingMs.splice(0)
    await applied
    for (const changedMs of changesMs) programming.observe(labels, Math.max(0, Date.now() - changedMs) / 1000)
  }
}
