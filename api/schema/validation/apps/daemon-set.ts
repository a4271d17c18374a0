import type * as apps from '../../generated/types/apps-v1.ts'
import type { FieldErrors } from '../rule/field-error.ts'
import {
  amountOf,
  refuseEmpty,
  validateAlwaysRestartTemplate,
  validateAtMost100Percent,
  validateIntOrPercent,
  validateOptionalSelector,
  validateSelected,
} from './controlled.ts'

export function validateDaemonSet({ spec }: apps.DaemonSet, errors: FieldErrors): void {
  if (!spec) {
    errors.required('spec.selector')
    return
  }
  const { selector, template = {} } = spec
  if (validateOptionalSelector(selector, 'spec.selector', errors)) validateSelected(selector, template, errors)
  refuseEmpty(selector, 'daemonset', errors)
  validateAlwaysRestartTemplate(template, 'DaemonSet', errors)
  errors.nonNegative('spec.minReadySeconds', spec.minReadySeconds)
  validateStrategy(spec.updateStrategy ?? {}, errors)
  errors.nonNegative('spec.revisionHistoryLimit', spec.revisionHistoryLimit)
}

/** A node's pod is replaced either after the old one has gone or before: not both. */
function validateStrategy({ type = '', rollingUpdate }: apps.DaemonSetUpdateStrategy, errors: FieldErrors): void {
  const path = 'spec.updateStrategy'
  const at = `${path}.rollingUpdate`
  if (type !== 'RollingUpdate') {
    if (type !== 'OnDelete') errors.notSupported(path, type, ['OnDelete', 'RollingUpdate'])
    return
  }
  if (!rollingUpdate) {
    errors.required(at)
    return
  }
  const { maxUnavailable, maxSurge } = rollingUpdate
  for (const [name, share] of Object.entries({ maxUnavailable, maxSurge })) {
    validateIntOrPercent(share, `${at}.${name}`, errors)
    validateAtMost100Percent(share, `${at}.${name}`, errors)
  }
  const [hasUnavailable, hasSurge] = [amountOf(maxUnavailable) !== 0, amountOf(maxSurge) !== 0]
  if (hasUnavailable && hasSurge) {
    errors.invalid(`${at}.maxSurge`, maxSurge, 'may not be set when maxUnavailable is non-zero')
  } else if (!hasUnavailable && !hasSurge) {
    errors.required(`${at}.maxUnavailable`, 'cannot be 0 when maxSurge is 0')
  }
}
