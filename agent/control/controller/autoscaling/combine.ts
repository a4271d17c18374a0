import type { MetricStatus } from '../../../../api/schema/generated/types/autoscaling-v2.ts'
import { MetricFailure, type MetricResult } from './metric.ts'
import type { Condition } from './normalize.ts'

export interface Combined {
  /** Undefined: nothing can be decided. */
  replicas?: number
  /** The metric that asks for the most. */
  name: string
  statuses: MetricStatus[]
  condition: Condition
  /** Of those that could not be asked, all in one. */
  failure?: string
}

/**
 * The metric that proposes the most replicas wins. While some metrics fail, the others may scale up but not down.
 * Source: pkg/controller/podautoscaler/horizontal.go, computeReplicasForMetrics.
 */
export function combine(answers: readonly (MetricResult | MetricFailure)[], current: number): Combined {
  const failures = answers.filter((one) => one instanceof MetricFailure)
  const found = answers.filter((one): one is MetricResult => !(one instanceof MetricFailure))
  // Upstream leaves the place of a metric that failed empty.
  const statuses = answers.map((one) => (one instanceof MetricFailure ? { type: '' } : one.status))
  let most: MetricResult | undefined
  for (const one of found) if (!most || most.replicas === 0 || one.replicas > most.replicas) most = one
  const [first] = failures
  const failure =
    first && `invalid metrics (${failures.length} invalid out of ${answers.length}), first error is: ${first.message}`
  if (!most || (first && most.replicas < current)) return { name: '', statuses, condition: failed(first), failure }
  const message = `the HPA was able to successfully calculate a replica count from ${most.name}`
  const condition = { type: 'ScalingActive', status: 'True', reason: 'ValidMetricFound', message }
  return { replicas: most.replicas, name: most.name, statuses, condition, failure }
}

function failed({ reason, detail }: Pick<MetricFailure, 'reason' | 'detail'> = { reason: '', detail: '' }): Condition {
  const message = `the HPA was unable to compute the replica count: ${detail}`
  return { type: 'ScalingActive', status: 'False', reason, message }
}
