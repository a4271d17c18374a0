/** Operators of numbers, times, texts and lists. Upstream: common/types of cel-go. */
import { takeSteps } from './budget.ts'
import { isInt, isUint } from './number.ts'
import { durationOf, timestampOf } from './time.ts'
import { CelError, Duration, ItemList, List, noSuchOverload, Timestamp, Uint, type Value } from './value.ts'

const intOverflow = new CelError('integer overflow')
const uintOverflow = new CelError('unsigned integer overflow')

const int = (value: bigint) => (isInt(value) ? value : intOverflow)
const uint = (value: bigint) => (isUint(value) ? new Uint(value) : uintOverflow)

type Operator = (a: Value, b: Value) => Value

function plus(a: Value, b: Value): Value {
  if (typeof a === 'bigint' && typeof b === 'bigint') return int(a + b)
  if (typeof a === 'string' && typeof b === 'string') {
    takeSteps((a.length + b.length) >> 3)
    return a + b
  }
  if (typeof a === 'number' && typeof b === 'number') return a + b
  if (a instanceof List && b instanceof List) return a.join?.(b) ?? joined(a, b)
  if (a instanceof Uint && b instanceof Uint) return uint(a.value + b.value)
  if (a instanceof Duration && b instanceof Duration) return durationOf(a.nanos + b.nanos)
  if (a instanceof Timestamp && b instanceof Duration) return timestampOf(a.nanos + b.nanos, a.zone)
  if (a instanceof Duration && b instanceof Timestamp) return timestampOf(a.nanos + b.nanos, b.zone)
  return a instanceof Uint8Array && b instanceof Uint8Array ? Buffer.concat([a, b]) : noSuchOverload
}

function joined(a: List, b: List): List {
  takeSteps(a.size + b.size)
  return new ItemList([...a, ...b])
}

function minus(a: Value, b: Value): Value {
  if (typeof a === 'bigint' && typeof b === 'bigint') return int(a - b)
  if (typeof a === 'number' && typeof b === 'number') return a - b
  if (a instanceof Uint && b instanceof Uint) return uint(a.value - b.value)
  if (a instanceof Duration && b instanceof Duration) return durationOf(a.nanos - b.nanos)
  if (a instanceof Timestamp && b instanceof Duration) return timestampOf(a.nanos - b.nanos, a.zone)
  return a instanceof Timestamp && b instanceof Timestamp ? durationOf(a.nanos - b.nanos) : noSuchOverload
}

function times(a: Value, b: Value): Value {
  if (typeof a === 'bigint' && typeof b === 'bigint') return int(a * b)
  if (typeof a === 'number' && typeof b === 'number') return a * b
  return a instanceof Uint && b instanceof Uint ? uint(a.value * b.value) : noSuchOverload
}

function whole(reckon: (a: bigint, b: bigint) => bigint, zero: CelError): Operator {
  return (a, b) => {
    if (typeof a === 'bigint' && typeof b === 'bigint') return b === 0n ? zero : int(reckon(a, b))
    if (!(a instanceof Uint && b instanceof Uint)) return noSuchOverload
    return b.value === 0n ? zero : uint(reckon(a.value, b.value))
  }
}

const divided = whole((a, b) => a / b, new CelError('division by zero'))
const remainder = whole((a, b) => a % b, new CelError('modulus by zero'))

export const operators: Record<string, Operator> = {
  '_+_': plus,
  '_-_': minus,
  '_*_': times,
  '_/_': (a, b) => (typeof a === 'number' && typeof b === 'number' ? a / b : divided(a, b)),
  // The smallest number has no opposite, as upstream counts.
  '_%_': (a, b) => (a === -(2n ** 63n) && b === -1n ? intOverflow : remainder(a, b)),
}

export function negated(value: Value): Value {
  if (typeof value === 'bigint') return int(-value)
  if (typeof value === 'number') return -value
  return value instanceof Duration ? durationOf(-value.nanos) : noSuchOverload
}
