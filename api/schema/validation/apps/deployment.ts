import type * as apps from '../../generated/types/apps-v1.ts'
import type { FieldErrors } from '../rule/field-error.ts'
import {
  amountOf,
  validateAlwaysRestartTemplate,
  validateAtMost100Percent,
  validateControlled,
  validateIntOrPercent,
} from './controlled.ts'

export function validateDeployment({ spec }: apps.Deployment, errors: FieldErrors): void {
  if (!spec) {
    errors.required('spec.selector')
    return
  }
  errors.nonNegative('spec.replicas', spec.replicas)
  if (validateControlled(spec, 'deployment', 'invalid label selector', errors)) {
    validateAlwaysRestartTemplate(spec.template ?? {}, 'ReplicaSet', errors)
  }
  validateStrategy(spec.strategy ?? {}, errors)
  errors.nonNegative('spec.minReadySeconds', spec.minReadySeconds)
  errors.nonNegative('spec.revisionHistoryLimit', spec.revisionHistoryLimit)
  const deadline = spec.progressDeadlineSeconds
  errors.nonNegative('spec.progressDeadlineSeconds', deadline)
  if (deadline !== undefined && deadline <= (spec.minReadySeconds ?? 0)) {
    errors.invalid('spec.progressDeadlineSeconds', deadline, 'must be greater than minReadySeconds')
  }
}

function validateStrategy({ type = '', rollingUpdate }: apps.DeploymentStrategy, errors: FieldErrors): void {
  const path = 'spec.strategy'
  const at = `${path}.rollingUpdate`
  if (type === 'Recreate') {
    if (rollingUpdate) errors.forbidden(at, "may not be specified when strategy `type` is 'Recreate'")
  } else if (type !== 'RollingUpdate') errors.notSupported(path, type, ['Recreate', 'RollingUpdate'])
  else if (!rollingUpdate) errors.required(at, 'this should be defaulted and never be nil')
  else {
    const { maxUnavailable, maxSurge } = rollingUpdate
    validateIntOrPercent(maxUnavailable, `${at}.maxUnavailable`, errors)
    validateIntOrPercent(maxSurge, `${at}.maxSurge`, errors)
    if (amountOf(maxUnavailable) === 0 && amountOf(maxSurge) === 0) {
      errors.invalid(`${at}.maxUnavailable`, maxUnavailable ?? 0, 'may not be 0 when `maxSurge` is 0')
    }
    validateAtMost100Percent(maxUnavailable, `${at}.maxUnavailable`, errors)
  }
}
