import { millisOf } from '../../../../api/object/time.ts'
import { goDurationMs } from '../../../../api/schema/form.ts'
import { parseQuantity } from '../../../../api/schema/quantity.ts'

/** What was measured of one pod. */
export interface Measurement {
  /** Thousandths: millicores, thousandths of bytes. */
  millis: bigint
  atMs: number
  /** Over how long it was measured. */
  windowMs: number
}

/** By the pod's name. */
export type Measurements = Map<string, Measurement>

/** PodMetrics of metrics.k8s.io/v1beta1, as far as they are read. */
export interface PodMetrics {
  metadata?: { name?: string }
  timestamp?: string
  /** As Go writes durations: `15.2s`. */
  window?: string
  containers?: { name?: string; usage?: Record<string, string> }[]
}

const nanosOfMilli = 1_000_000n

/** A quantity in thousandths, rounded up as upstream; 0 if the text is not a quantity. */
export function exactMillis(text: string | undefined): bigint {
  const nanos = parseQuantity(text ?? '')?.nanos ?? 0n
  const whole = nanos / nanosOfMilli
  return nanos > 0n && nanos % nanosOfMilli !== 0n ? whole + 1n : whole
}

/**
 * Each pod's usage of a resource, for all containers or one. A pod with an unmeasured container is omitted.
 * Source: pkg/controller/podautoscaler/metrics/client.go.
 */
export function usageOf(metrics: readonly PodMetrics[], resource: string, container = ''): Measurements {
  const usage: Measurements = new Map()
  for (const { metadata, timestamp, window, containers = [] } of metrics) {
    const counted = container === '' ? containers : containers.filter(({ name }) => name === container).slice(0, 1)
    const amounts = counted.map((one) => one.usage?.[resource])
    if (amounts.length === 0 || amounts.includes(undefined)) continue
    const millis = amounts.reduce((sum, amount) => sum + exactMillis(amount), 0n)
    usage.set(metadata?.name ?? '', { millis, atMs: millisOf(timestamp), windowMs: goDurationMs(window ?? '') ?? 0 })
  }
  return usage
}
