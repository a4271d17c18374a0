import type { PodDisruptionBudget } from '../../generated/types/policy-v1.ts'
import { validateIntOrPercent } from '../apps/controlled.ts'
import { validateConditions } from '../rule/condition.ts'
import type { FieldErrors } from '../rule/field-error.ts'
import { percent } from '../rule/format.ts'
import { validateSelector } from '../rule/metadata.ts'

export function validateDisruptionBudget({ spec }: PodDisruptionBudget, errors: FieldErrors): void {
  if (spec?.minAvailable !== undefined && spec.maxUnavailable !== undefined) {
    errors.invalid('spec', spec, 'minAvailable and maxUnavailable cannot be both set')
  }
  for (const name of ['minAvailable', 'maxUnavailable'] as const) {
    const share = spec?.[name]
    validateIntOrPercent(share, `spec.${name}`, errors)
    const isTooMuch = typeof share === 'string' && percent(share).length === 0 && Number.parseInt(share, 10) > 100
    if (isTooMuch) errors.invalid(`spec.${name}`, share, 'must not be greater than 100%')
  }
  if (spec?.selector) validateSelector(spec.selector, 'spec.selector', errors)
  const policy = spec?.unhealthyPodEvictionPolicy
  const policies = ['AlwaysAllow', 'IfHealthyBudget']
  if (policy !== undefined && !policies.includes(policy))
    errors.notSupported('spec.unhealthyPodEvictionPolicy', policy, policies)
}

const counts = ['disruptionsAllowed', 'currentHealthy', 'desiredHealthy', 'expectedPods'] as const

export function validateDisruptionBudgetStatus({ status }: PodDisruptionBudget, errors: FieldErrors): void {
  validateConditions(status?.conditions, 'status.conditions', errors)
  for (const name of counts) errors.nonNegative(`status.${name}`, status?.[name])
}
