/** Upstream: ValidateDeviceTaintRule* of pkg/apis/resource/validation. */
import type { DeviceTaintRule } from '../../generated/types/resource-v1.ts'
import { validateConditions } from '../rule/condition.ts'
import { validateDriverName } from '../rule/driver-name.ts'
import type { FieldErrors } from '../rule/field-error.ts'
import { validateLabel, validatePoolName } from './name.ts'
import { validateTaint } from './selection.ts'

const maxConditions = 8

export function validateTaintRule({ spec }: DeviceTaintRule, errors: FieldErrors): void {
  const { driver, pool, device } = spec.deviceSelector ?? {}
  if (driver !== undefined) validateDriverName(driver, 'spec.deviceSelector.driver', errors)
  if (pool !== undefined) validatePoolName(pool, 'spec.deviceSelector.pool', errors)
  if (device !== undefined) validateLabel(device, 'spec.deviceSelector.device', errors)
  validateTaint(spec.taint!, 'spec.taint', errors)
}

export function validateTaintRuleStatus({ status }: DeviceTaintRule, errors: FieldErrors): void {
  const { conditions = [] } = status ?? {}
  validateConditions(conditions, 'status.conditions', errors)
  if (conditions.length > maxConditions) errors.tooMany('status.conditions', conditions.length, maxConditions)
}
