/**
 * What a call costs, by the size of what it is given. Upstream: interpreter/runtimecost.go and ext/ of cel-go,
 * pkg/cel/library/cost.go of k8s.io/apiserver.
 */
import { NamedFormat } from '../library/named-format.ts'
import { CelMap, List, lengthOf, Opaque, Optional, type Value } from '../value/value.ts'

export type CallCost = (args: Value[], result: Value) => number

export const costs = { select: 1, list: 10, map: 30, struct: 40 }

/** Of what has one: texts, lists, maps. */
export function sizeOf(value: Value): number {
  if (typeof value === 'string') return lengthOf(value)
  if (value instanceof List || value instanceof CelMap) return value.size
  if (value instanceof Uint8Array) return value.length
  if (value instanceof Opaque) return value.size
  return value instanceof Optional && value.value !== undefined ? sizeOf(value.value) : 1
}

const walk = (size: number) => Math.ceil(size * 0.1)
/** Of a pattern as long as `length`. */
const search = (text: Value, length: number) => walk(1 + sizeOf(text)) * Math.ceil(length * 0.25)

/** Of a value with all that is in it. */
function walkAll(value: Value): number {
  if (typeof value === 'string') return Math.floor(Buffer.byteLength(value) * 0.1)
  if (value instanceof Uint8Array) return Math.floor(value.length * 0.1)
  let sum = 0
  if (value instanceof List) for (const item of value) sum += walkAll(item)
  else if (value instanceof CelMap) for (const key of value.keys()) sum += walkAll(key) + walkAll(value.get(key)!)
  else sum = 1
  return sum
}

const smaller: CallCost = ([a, b]) => walk(Math.min(sizeOf(a!), sizeOf(b!)))
const first: CallCost = ([a]) => walk(sizeOf(a!))
const twice: CallCost = ([a]) => Math.ceil(sizeOf(a!) * 0.2)
const found: CallCost = ([text, pattern]) => search(text!, sizeOf(pattern!))
const walked: CallCost = ([a]) => walkAll(a!)

/** What is given as text is read first. */
const parsed = (value: Value) => (typeof value === 'string' ? walk(sizeOf(value)) : 0)

const holding = (range: Value) => walk(sizeOf(range) * 2)

const selector: CallCost = ([, text]) => {
  const size = sizeOf(text!)
  return costs.list + walk(size) + Math.ceil(size * 0.5) * (costs.list + costs.struct)
}

/** Whatever the types are. */
const always: Record<string, CallCost | undefined> = {
  check: () => 350_000,
  fieldSelector: selector,
  labelSelector: selector,
  isSorted: walked,
  sum: walked,
  max: walked,
  min: walked,
  indexOf: walked,
  lastIndexOf: walked,
  url: first,
  lowerAscii: first,
  upperAscii: first,
  substring: first,
  trim: first,
  'jsonpatch.escapeKey': first,
  cidr: first,
  isIP: first,
  isCIDR: first,
  quantity: first,
  isQuantity: first,
  semver: first,
  isSemver: first,
  replace: twice,
  split: twice,
  'ip.isCanonical': twice,
  join: (_, result) => Math.ceil(sizeOf(result) * 0.2),
  find: found,
  findAll: found,
  ip: ([from]) => (typeof from === 'string' ? walk(sizeOf(from)) : 1),
  containsIP: ([range]) => holding(range!),
  containsCIDR: ([range]) => holding(range!) + walk(sizeOf(range!)) + 1,
  validate: ([format, text]) => (format instanceof NamedFormat ? search(text!, format.patternLength) : 1),
  '_==_': (args) => (args[0] instanceof Opaque ? 1 : smaller(args, null)),
  '_!=_': smaller,
}

const call = 1
const made = (factor: number, size: number) => Math.floor(size * factor) + call + costs.list
const result: CallCost = (_, list) => made(1, sizeOf(list))
const sets =
  (factor: number): CallCost =>
  ([a, b]) =>
    call + sizeOf(a!) * sizeOf(b!) * factor

/** Each item with each other. */
function selfCompared(list: Value): number {
  if (!(list instanceof List)) return 1
  const isLong = list.size > 0 && (typeof list.at(0) === 'string' || list.at(0) instanceof Uint8Array)
  return made(isLong ? 2.1 : 2, list.size ** 2)
}

const isLong = (value: Value) => typeof value === 'string' || value instanceof Uint8Array
const ordered: CallCost = (args) => (isLong(args[0]!) ? smaller(args, null) : 1)

/** Where one way to call it is the only one that fits; else it costs as the simplest call does. */
const whenSure: Record<string, CallCost | undefined> = {
  slice: result,
  'lists.range': result,
  reverse: result,
  flatten: ([list, depth]) => made(depth === undefined ? 1 : Number(depth), sizeOf(list!)),
  distinct: ([list]) => selfCompared(list!),
  sort: ([list]) => selfCompared(list!),
  '@sortByAssociatedKeys': ([, keys]) => selfCompared(keys!),
  'sets.contains': sets(1),
  'sets.intersects': sets(1),
  'sets.equivalent': sets(2),
  startsWith: first,
  endsWith: first,
  'strings.quote': first,
  format: first,
  matches: found,
  contains: ([text, part]) => walk(sizeOf(text!)) * walk(sizeOf(part!)),
  '@in': ([, list]) => (list instanceof List ? list.size : 1),
  '_+_': ([a, b]) => (isLong(a!) ? walk(sizeOf(a!) + sizeOf(b!)) : 1),
  '_<_': ordered,
  '_<=_': ordered,
  '_>_': ordered,
  '_>=_': ordered,
  bytes: ([from]) => (typeof from === 'string' ? walk(sizeOf(from)) : 1),
  containsIP: ([range, ip]) => holding(range!) + parsed(ip!),
  containsCIDR: ([range, other]) => holding(range!) + walk(sizeOf(range!)) + 1 + parsed(other!),
  string: ([from]) => (from instanceof Uint8Array ? walk(sizeOf(from)) : 1),
}

/** Undefined: it costs as much as any call, one. */
export function costOfCall(name: string, isSure: boolean): CallCost | undefined {
  return (isSure ? whenSure[name] : undefined) ?? always[name]
}
