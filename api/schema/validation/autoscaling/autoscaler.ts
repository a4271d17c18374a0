/** Both versions are stored as v2. Upstream: pkg/apis/autoscaling/validation. */
import type * as autoscaling from '../../generated/types/autoscaling-v2.ts'
import type { FieldErrors } from '../rule/field-error.ts'
import { validateMetrics, validateTarget } from './metric.ts'

const maxWindowSeconds = 3600
const maxPeriodSeconds = 1800
const policyTypes = ['Percent', 'Pods']
const selections = ['Disabled', 'Max', 'Min']

export function validateAutoscaler({ spec }: autoscaling.HorizontalPodAutoscaler, errors: FieldErrors): void {
  const { minReplicas, maxReplicas = 0, scaleTargetRef, metrics, behavior } = spec ?? {}
  if (minReplicas !== undefined && minReplicas < 0) {
    errors.invalid('spec.minReplicas', minReplicas, 'must be greater than or equal to 0')
  }
  if (maxReplicas === 0) errors.required('spec.maxReplicas', 'must be set and greater than 0')
  else if (maxReplicas < 0) errors.invalid('spec.maxReplicas', maxReplicas, 'must be greater than or equal to 1')
  if (minReplicas !== undefined && maxReplicas < minReplicas) {
    errors.invalid('spec.maxReplicas', maxReplicas, 'must be greater than or equal to `minReplicas`')
  }
  // Of the core group, replication controllers alone can be scaled.
  const isOfCore = scaleTargetRef?.kind === 'ReplicationController'
  validateTarget(scaleTargetRef, 'spec.scaleTargetRef', isOfCore, errors)
  validateMetrics(metrics ?? [], 'spec.metrics', errors)
  if (minReplicas === 0 && !metrics?.some(({ type }) => type === 'Object' || type === 'External')) {
    const detail = 'must specify at least one Object or External metric to support scaling to zero replicas'
    errors.forbidden('spec.metrics', detail)
  }
  if (behavior?.scaleUp) validateBehavior(behavior.scaleUp, 'spec.behavior.scaleUp', errors)
  if (behavior?.scaleDown) validateBehavior(behavior.scaleDown, 'spec.behavior.scaleDown', errors)
}

function validateBehavior(rules: autoscaling.HPAScalingRules, path: string, errors: FieldErrors): void {
  const { stabilizationWindowSeconds: window = 0, selectPolicy, policies = [], tolerance } = rules
  const at = `${path}.stabilizationWindowSeconds`
  if (window < 0) errors.invalid(at, window, 'must be greater than or equal to zero')
  if (window > maxWindowSeconds) errors.invalid(at, window, `must be less than or equal to ${maxWindowSeconds}`)
  errors.supported(`${path}.selectPolicy`, selectPolicy, selections)
  if (policies.length === 0) errors.required(`${path}.policies`, 'must specify at least one Policy')
  for (const [i, { type, value, periodSeconds }] of policies.entries()) {
    const one = `${path}.policies[${i}]`
    errors.supported(`${one}.type`, type ?? '', policyTypes)
    if (value <= 0) errors.invalid(`${one}.value`, value, 'must be greater than zero')
    if (periodSeconds <= 0) errors.invalid(`${one}.periodSeconds`, periodSeconds, 'must be greater than zero')
    if (periodSeconds > maxPeriodSeconds) {
      errors.invalid(`${one}.periodSeconds`, periodSeconds, `must be less than or equal to ${maxPeriodSeconds}`)
    }
  }
  if (tolerance?.startsWith('-')) {
    errors.invalid(`${path}.tolerance`, tolerance, 'must be greater than or equal to 0')
  }
}
