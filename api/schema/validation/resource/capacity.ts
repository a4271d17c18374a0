/** How much of a shared device a request may take. Upstream: validateRequestPolicy of pkg/apis/resource/validation. */
import type * as resource from '../../generated/types/resource-v1.ts'
import { compareQuantities, parseQuantity } from '../../quantity.ts'
import type { FieldErrors } from '../rule/field-error.ts'
import { validateUniqueItems } from '../rule/list.ts'

const maxValues = 10

export function validateRequestPolicy(
  policy: resource.CapacityRequestPolicy,
  capacity: string,
  path: string,
  errors: FieldErrors,
): void {
  const { default: standard, validValues, validRange } = policy
  if (validValues && validRange) {
    const rule = 'exactly one policy can be specified, cannot specify "validValues" and "validRange" at the same time'
    errors.forbidden(path, rule)
  } else if (validValues) {
    if (standard === undefined) errors.required(`${path}.default`, 'required when validValues is defined')
    else validateValues(validValues, standard, capacity, `${path}.validValues`, errors)
  } else if (validRange) {
    if (standard === undefined) errors.required(`${path}.default`, 'required when validRange is defined')
    else validateRange(validRange, standard, capacity, `${path}.validRange`, errors)
  }
}

function validateValues(values: string[], standard: string, capacity: string, path: string, errors: FieldErrors): void {
  for (const [i, value] of values.entries()) {
    if (i > 0 && compareQuantities(values[i - 1]!, value) > 0) {
      errors.invalid(`${path}[${i}]`, value, 'values must be sorted in ascending order')
    }
  }
  validateUniqueItems(
    values,
    path,
    maxValues,
    (value) => `${wholeOf(value)}`,
    errors,
    (value, at) => {
      if (compareQuantities(value, capacity) <= 0) return
      errors.invalid(at, value, `option is larger than capacity value: ${capacity}`)
    },
  )
  // Upstream looks at none of too many, and so finds no default among them.
  if (values.length > maxValues || !values.some((value) => compareQuantities(value, standard) === 0)) {
    errors.invalid(path, standard, 'default value is not valid according to the requestPolicy')
  }
}

function validateRange(
  { min, max, step }: resource.CapacityRequestPolicyRange,
  standard: string,
  capacity: string,
  path: string,
  errors: FieldErrors,
): void {
  if (min === undefined) {
    errors.required(`${path}.min`, 'required when validRange is defined')
    return
  }
  const refuseLarger = (field: string, value: string, limit: string, rule: string) => {
    if (compareQuantities(value, limit) > 0) errors.invalid(`${path}.${field}`, value, `${rule}: ${limit}`)
  }
  refuseLarger('min', min, capacity, 'min is larger than capacity value')
  if (compareQuantities(standard, min) < 0) {
    errors.invalid(`${path}.min`, standard, `default is less than min: ${min}`)
  }
  if (max !== undefined) {
    refuseLarger('max', min, max, 'min is larger than max')
    refuseLarger('max', max, capacity, 'max is larger than capacity value')
    refuseLarger('max', standard, max, 'default is more than max')
  }
  if (step === undefined) return
  if (nanosOf(min) + nanosOf(step) > nanosOf(capacity)) {
    errors.invalid(`${path}.step`, step, `one step is larger than capacity value: ${capacity}`)
  }
  for (const value of max === undefined ? [standard] : [standard, max]) {
    const isOnStep = (of: (text: string) => bigint) => of(step) !== 0n && (of(value) - of(min)) % of(step) === 0n
    // Kubernetes 1.36 rounds each of them up, and what it takes stays right.
    if (isOnStep(nanosOf) || isOnStep(wholeOf)) continue
    errors.invalid(`${path}.step`, value, `value is not a multiple of a given step (${step}) from (${min})`)
  }
}

const nano = 1_000_000_000n

function nanosOf(quantity: string): bigint {
  return parseQuantity(quantity)?.nanos ?? 0n
}

/** Rounded up, as upstream's Quantity.Value. */
function wholeOf(quantity: string): bigint {
  const nanos = nanosOf(quantity)
  return nanos / nano + (nanos % nano > 0n ? 1n : 0n)
}
