/** Which values are equal, and which is the larger. Upstream: common/types of cel-go. */
import { takeCharacters, takeSteps } from './budget.ts'
import {
  CelError,
  CelMap,
  Duration,
  List,
  noSuchOverload,
  Opaque,
  Optional,
  Timestamp,
  TypeName,
  Uint,
  type Value,
} from './value.ts'

export function isEqual(a: Value, b: Value): boolean {
  if (typeof a === 'string') {
    takeCharacters(a.length)
    return a === b
  }
  if (typeof a === 'boolean' || a === null) return a === b
  if (isNumber(a)) return isNumber(b) && compareNumbers(a, b) === 0
  if (a instanceof List) return b instanceof List && isEqualList(a, b)
  if (a instanceof CelMap) return b instanceof CelMap && isEqualMap(a, b)
  if (a instanceof Uint8Array) return b instanceof Uint8Array && Buffer.compare(a, b) === 0
  if (a instanceof Timestamp) return b instanceof Timestamp && a.nanos === b.nanos
  if (a instanceof Duration) return b instanceof Duration && a.nanos === b.nanos
  if (a instanceof TypeName) return b instanceof TypeName && a.name === b.name
  if (a instanceof Opaque) return a.equals(b)
  if (!(a instanceof Optional && b instanceof Optional)) return false
  if (a.value === undefined || b.value === undefined) return a.value === b.value
  return isEqual(a.value, b.value)
}

function isEqualList(a: List, b: List): boolean {
  if (a.size !== b.size) return false
  takeSteps(a.size)
  if (a.equals) return a.equals(b)
  for (let i = 0; i < a.size; i++) if (!isEqual(a.at(i), b.at(i))) return false
  return true
}

function isEqualMap(a: CelMap, b: CelMap): boolean {
  if (a.size !== b.size || a.isHiddenEqual?.(b) === false) return false
  takeSteps(a.size)
  for (const key of a.keys()) {
    const [one, other] = [a.get(key), b.get(key)]
    if (other === undefined || !isEqual(one!, other)) return false
  }
  return true
}

export const isNumber = (value: Value): value is bigint | number | Uint =>
  typeof value === 'bigint' || typeof value === 'number' || value instanceof Uint

const sign = (a: bigint | number | string, b: bigint | number | string) => (a < b ? -1 : a > b ? 1 : 0)

/** NaN: one of both is none. */
function compareNumbers(a: bigint | number | Uint, b: bigint | number | Uint): number {
  const [one, other] = [a instanceof Uint ? a.value : a, b instanceof Uint ? b.value : b]
  if (Number.isNaN(one) || Number.isNaN(other)) return Number.NaN
  if (typeof one === typeof other) return sign(one, other)
  return sign(Number(one), Number(other))
}

/** Negative, zero or positive. */
export function compare(a: Value, b: Value): number | CelError {
  if (typeof a === 'string') return typeof b === 'string' ? compareTexts(a, b) : noSuchOverload
  if (isNumber(a)) {
    const order = isNumber(b) ? compareNumbers(a, b) : noSuchOverload
    return Number.isNaN(order) ? new CelError('NaN values cannot be ordered') : order
  }
  if (typeof a === 'boolean' && typeof b === 'boolean') return Number(a) - Number(b)
  if (a instanceof Timestamp && b instanceof Timestamp) return sign(a.nanos, b.nanos)
  if (a instanceof Duration && b instanceof Duration) return sign(a.nanos, b.nanos)
  if (a instanceof Uint8Array && b instanceof Uint8Array) return Buffer.compare(a, b)
  return noSuchOverload
}

/** By their characters, as Go does; JavaScript puts those outside of the basic plane before some within. */
function compareTexts(a: string, b: string): number {
  takeCharacters(Math.min(a.length, b.length))
  const order = sign(a, b)
  if (order === 0) return 0
  let i = 0
  while (a.charCodeAt(i) === b.charCodeAt(i)) i++
  const [one, other] = [a.charCodeAt(i), b.charCodeAt(i)]
  const isSurrogate = (code: number) => (code & 0xf800) === 0xd800
  return isSurrogate(one) !== isSurrogate(other) && one >= 0xd800 && other >= 0xd800 ? -order : order
}
