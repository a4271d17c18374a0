import type {
  CapacityRequirements,
  Device,
  DeviceCapacity,
} from '../../../../api/schema/generated/types/resource-v1.ts'
import { formatQuantity, parseQuantity } from '../../../../api/schema/quantity.ts'

export const nanosOf = (text: string): bigint => parseQuantity(text)?.nanos ?? 0n

/** How much of each of a device's capacities a request consumes; undefined if even the unused device is too small. */
export function consumedCapacity(
  { capacity = {} }: Device,
  wanted: CapacityRequirements = {},
): Record<string, string> | undefined {
  const requests = new Map(Object.entries(wanted.requests ?? {}))
  if ([...requests.keys()].some((name) => !Object.hasOwn(capacity, name))) return undefined
  const share: Record<string, string> = {}
  for (const [name, whole] of Object.entries(capacity)) {
    const amount = rounded(requests.get(name), whole)
    if (amount === undefined || nanosOf(amount) > nanosOf(whole.value)) return undefined
    share[name] = amount
  }
  return share
}

/** Rounds up to the next amount that the driver allows. Without a request, the default amount or the whole capacity. */
function rounded(asked: string | undefined, { value, requestPolicy = {} }: DeviceCapacity): string | undefined {
  if (asked === undefined) return requestPolicy.default ?? value
  const { validValues, validRange } = requestPolicy
  if (validValues?.length) return validValues.find((valid) => nanosOf(valid) >= nanosOf(asked))
  if (validRange?.min === undefined) return asked
  const { min, max = value, step = '0' } = validRange
  const above = nanosOf(asked) - nanosOf(min)
  if (above <= 0n) return min
  const stride = nanosOf(step) || 1n
  const nanos = nanosOf(min) + ((above + stride - 1n) / stride) * stride
  return nanos > nanosOf(max) ? undefined : formatQuantity({ ...parseQuantity(asked)!, nanos })
}
