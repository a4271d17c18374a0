/** From one type to another: `int('5')`. Upstream: ConvertToType in common/types of cel-go. */
import { takeCharacters } from './budget.ts'
import { doubleFromText, doubleText, isInt, isUint } from './number.ts'
import { durationFromText, durationText, secondsOf, timestampFromText, timestampOf, timestampText } from './time.ts'
import {
  bytesOf,
  CelError,
  Duration,
  noSuchOverload,
  Opaque,
  Timestamp,
  TypeName,
  typeOf,
  Uint,
  type Value,
} from './value.ts'

const shown: Record<string, string> = {
  'google.protobuf.Timestamp': 'timestamp',
  'google.protobuf.Duration': 'duration',
}

function wrong(value: Value, to: string): CelError {
  const type = typeOf(value)
  return new CelError(`type conversion error from '${shown[type] ?? type}' to '${to}'`)
}

const overflow = new CelError('integer overflow')
const unsignedOverflow = new CelError('unsigned integer overflow')

function toInt(value: Value): Value {
  if (typeof value === 'bigint') return value
  if (typeof value === 'number') return Math.abs(value) < 2 ** 63 ? BigInt(Math.trunc(value)) : overflow
  if (value instanceof Uint) return isInt(value.value) ? value.value : overflow
  if (value instanceof Duration) return value.nanos
  if (value instanceof Timestamp) return secondsOf(value.nanos)
  if (typeof value !== 'string' || !/^[+-]?\d{1,30}$/.test(value)) return wrong(value, 'int')
  const whole = BigInt(value.replace('+', ''))
  return isInt(whole) ? whole : wrong(value, 'int')
}

function toUint(value: Value): Value {
  if (value instanceof Uint) return value
  if (typeof value === 'bigint') return value < 0n ? unsignedOverflow : new Uint(value)
  if (typeof value === 'number') {
    return value >= 0 && value < 2 ** 64 ? new Uint(BigInt(Math.trunc(value))) : unsignedOverflow
  }
  if (typeof value !== 'string' || !/^\d{1,30}$/.test(value) || !isUint(BigInt(value))) return wrong(value, 'uint')
  return new Uint(BigInt(value))
}

function toDouble(value: Value): Value {
  if (typeof value === 'number') return value
  if (typeof value === 'bigint') return Number(value)
  if (value instanceof Uint) return Number(value.value)
  return (typeof value === 'string' ? doubleFromText(value) : undefined) ?? wrong(value, 'double')
}

const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

export function toText(value: Value): Value {
  if (typeof value === 'string') return value
  if (typeof value === 'bigint' || typeof value === 'boolean') return String(value)
  if (typeof value === 'number') return doubleText(value)
  if (value instanceof Uint) return String(value.value)
  if (value instanceof Timestamp) return timestampText(value)
  if (value instanceof Duration) return durationText(value)
  if (value instanceof TypeName) return value.name
  if (value instanceof Opaque && value.text !== undefined) return value.text
  if (!(value instanceof Uint8Array)) return wrong(value, 'string')
  takeCharacters(value.length)
  try {
    return decoder.decode(value)
  } catch {
    return new CelError('invalid UTF-8 in bytes, cannot convert to string')
  }
}

const truths: Record<string, boolean | undefined> = {
  1: true,
  t: true,
  T: true,
  TRUE: true,
  true: true,
  True: true,
  0: false,
  f: false,
  F: false,
  FALSE: false,
  false: false,
  False: false,
}

export const conversions: Record<string, (value: Value) => Value> = {
  int: toInt,
  uint: toUint,
  double: toDouble,
  string: toText,
  bool: (value) =>
    typeof value === 'string' && Object.hasOwn(truths, value)
      ? truths[value]!
      : typeof value === 'boolean'
        ? value
        : wrong(value, 'bool'),
  bytes: (value) => {
    if (typeof value !== 'string') return value
    takeCharacters(value.length)
    return bytesOf(value)
  },
  duration: (value) => {
    if (value instanceof Duration) return value
    if (typeof value === 'bigint') return new Duration(value)
    return (typeof value === 'string' ? durationFromText(value) : undefined) ?? wrong(value, 'duration')
  },
  timestamp: (value) => {
    if (value instanceof Timestamp) return value
    if (typeof value === 'bigint') return timestampOf(value * 1_000_000_000n)
    return (typeof value === 'string' ? timestampFromText(value) : undefined) ?? wrong(value, 'timestamp')
  },
  dyn: (value) => value,
  type: (value) => (value instanceof CelError ? noSuchOverload : new TypeName(typeOf(value))),
}
