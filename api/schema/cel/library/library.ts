/** All functions by name, but for those that the compiler has to know. */
import { negated, operators } from '../value/arithmetic.ts'
import { compare, isEqual } from '../value/compare.ts'
import { conversions } from '../value/convert.ts'
import { timePart, timeParts } from '../value/time.ts'
import {
  CelError,
  CelMap,
  Duration,
  type EntryMap,
  List,
  lengthOf,
  none,
  noSuchOverload,
  Optional,
  Timestamp,
  type Value,
} from '../value/value.ts'
import { addressFunctions } from './address.ts'
import { authorizerFunctions } from './authorizer.ts'
import { listFunctions } from './list.ts'
import { formatFunctions } from './named-format.ts'
import { quantityAndSemverFunctions } from './quantity-semver.ts'
import { textFunctions } from './text.ts'
import { urlFunctions } from './url.ts'

const ordered = (isRight: (order: number) => boolean) => (a: Value, b: Value) => {
  const order = compare(a, b)
  return order instanceof CelError ? order : isRight(order)
}

function size(value: Value): Value {
  if (typeof value === 'string') return BigInt(lengthOf(value))
  if (value instanceof Uint8Array) return BigInt(value.length)
  return value instanceof List || value instanceof CelMap ? BigInt(value.size) : noSuchOverload
}

/** Go's zero is the year 1. */
const firstNanos = -62_135_596_800_000_000_000n

function isZero(value: Value): boolean {
  if (value === null || value === false || value === '') return true
  if (value instanceof List || value instanceof CelMap) return value.size === 0
  if (value instanceof Uint8Array) return value.length === 0
  if (value instanceof Timestamp) return value.nanos === firstNanos
  return value instanceof Duration ? value.nanos === 0n : isEqual(value, 0n)
}

/** Into the map that a macro makes; nobody else has it. */
function insert(map: EntryMap, ...[key, value]: Value[]): Value {
  const entries =
    value === undefined ? [...(key as CelMap).keys()].map((one) => [one, (key as CelMap).get(one)!]) : [[key, value]]
  for (const [one, its] of entries) {
    if (map.get(one!) !== undefined) return new CelError(`insert failed: key ${String(one)} already exists`)
    const wrong = map.set(one!, its!)
    if (wrong) return wrong
  }
  return map
}

const basic: Record<string, (...args: never[]) => Value> = {
  '!_': (value: Value) => (typeof value === 'boolean' ? !value : noSuchOverload),
  '-_': negated,
  '_<_': ordered((order) => order < 0),
  '_<=_': ordered((order) => order <= 0),
  '_>_': ordered((order) => order > 0),
  '_>=_': ordered((order) => order >= 0),
  size,
  'cel.@mapInsert': insert,
  'optional.none': () => none,
  'optional.of': (value: Value) => new Optional(value),
  'optional.ofNonZeroValue': (value: Value) => (isZero(value) ? none : new Optional(value)),
  hasValue: ({ value }: Optional) => value !== undefined,
  value: ({ value }: Optional) => value ?? noValue(value),
}

/** Null is a value. */
const noValue = (value: null | undefined) => (value === null ? null : new CelError('optional.none() dereference'))

const library = {
  ...basic,
  ...operators,
  ...conversions,
  ...textFunctions,
  ...listFunctions,
  ...addressFunctions,
  ...quantityAndSemverFunctions,
  ...urlFunctions,
  ...formatFunctions,
  ...authorizerFunctions,
  ...Object.fromEntries(timeParts.map((name) => [name, (value: Value, zone?: Value) => timePart(name, value, zone)])),
} as Record<string, (...args: Value[]) => Value>

/** Its arguments must have the types that the declarations (functions.ts) name. */
export function implementationOf(name: string): (...args: Value[]) => Value {
  return library[name]!
}
