/** Functions of lists and sets. Upstream: ext/lists.go and ext/sets.go of cel-go, pkg/cel/library/lists.go of k8s.io/apiserver. */
import { operators } from '../value/arithmetic.ts'
import { takeSteps } from '../value/budget.ts'
import { compare, isEqual } from '../value/compare.ts'
import {
  CelError,
  CelMap,
  Duration,
  ItemList,
  List,
  none,
  noSuchOverload,
  Optional,
  typeOf,
  Uint,
  type Value,
} from '../value/value.ts'
import { indexOfText, lastIndexOfText } from './text.ts'

function itemsOf(list: List): Value[] {
  takeSteps(list.size)
  return list instanceof ItemList ? list.items : [...list]
}

export function isIn(item: Value, list: Value): Value {
  if (list instanceof CelMap) {
    const found = list.get(item)
    return found instanceof CelError ? found : found !== undefined
  }
  return list instanceof List ? itemsOf(list).some((one) => isEqual(one, item)) : noSuchOverload
}

function isSorted(list: List): Value {
  let before: Value | undefined
  for (const item of itemsOf(list)) {
    const order = before === undefined ? 0 : compare(before, item)
    if (order instanceof CelError) return order
    if (order > 0) return false
    before = item
  }
  return true
}

const zeros: Record<string, Value> = {
  int: 0n,
  uint: new Uint(0n),
  double: 0,
  'google.protobuf.Duration': new Duration(0n),
}

/** `type`: of the items, as declared; a list of none has none to tell. */
export function sum(list: List, type = 'int'): Value {
  let total: Value = zeros[list.size === 0 ? type : typeOf(list.at(0))] ?? 0n
  for (const item of itemsOf(list)) {
    total = operators['_+_']!(total, item)
    if (total instanceof CelError) return total
  }
  return total
}

function extreme(name: string, sign: number) {
  return (list: List): Value => {
    let best: Value | undefined
    for (const item of itemsOf(list)) {
      const order = best === undefined ? sign : compare(item, best)
      if (order instanceof CelError) return order
      if (order * sign > 0) best = item
    }
    return best === undefined ? new CelError(`${name} called on empty list`) : best
  }
}

function indexOf(target: List | string, item: Value, offset?: bigint): Value {
  if (typeof target === 'string') return indexOfText(target, item as string, offset)
  return BigInt(itemsOf(target).findIndex((one) => isEqual(one, item)))
}

function lastIndexOf(target: List | string, item: Value, offset?: bigint): Value {
  if (typeof target === 'string') return lastIndexOfText(target, item as string, offset)
  return BigInt(itemsOf(target).findLastIndex((one) => isEqual(one, item)))
}

function range(count: bigint): Value {
  takeSteps(Number(count))
  return new ItemList(Array.from({ length: Math.max(0, Number(count)) }, (_, i) => BigInt(i)))
}

function slice(list: List, start: bigint, end: bigint): Value {
  const fail = (why: string) => new CelError(`cannot slice(${start}, ${end}), ${why}`)
  if (start < 0n || end < 0n) return fail('negative indexes not supported')
  if (start > end) return fail('start index must be less than or equal to end index')
  if (list.size < end) return fail(`list is length ${list.size}`)
  return new ItemList(itemsOf(list).slice(Number(start), Number(end)))
}

function flatten(list: List, depth = 1n): Value {
  if (depth < 0n) return new CelError('level must be non-negative')
  const flat: Value[] = []
  const add = (from: List, left: bigint) => {
    for (const item of itemsOf(from)) {
      if (item instanceof List && left > 0n) add(item, left - 1n)
      else flat.push(item)
    }
  }
  add(list, depth)
  return new ItemList(flat)
}

function distinct(list: List): Value {
  const seen: Value[] = []
  for (const item of itemsOf(list)) {
    takeSteps(seen.length)
    if (!seen.some((one) => isEqual(item, one))) seen.push(item)
  }
  return new ItemList(seen)
}

function sortBy(list: List, keys: List): Value {
  const [items, by] = [itemsOf(list), itemsOf(keys)]
  if (items.length === 0) return list
  takeSteps(Math.ceil(items.length * Math.log2(items.length)))
  if (compare(by[0]!, by[0]!) instanceof CelError) return new CelError('list elements must be comparable')
  const type = typeOf(by[0]!)
  if (by.some((key) => typeOf(key) !== type)) return new CelError('list elements must have the same type')
  const order = Array.from(items.keys()).sort((a, b) => {
    const found = compare(by[a]!, by[b]!)
    return found instanceof CelError ? 0 : found
  })
  return new ItemList(order.map((index) => items[index]!))
}

function unwrap(list: List): Value {
  const values: Value[] = []
  for (const item of itemsOf(list)) {
    if (!(item instanceof Optional)) return new CelError('value is not optional')
    if (item.value !== undefined) values.push(item.value)
  }
  return new ItemList(values)
}

/** Whether all of the first are in the second. */
function isWithin(a: List, b: List): boolean {
  takeSteps(a.size * b.size)
  const others = itemsOf(b)
  return itemsOf(a).every((item) => others.some((other) => isEqual(item, other)))
}

function hasCommon(a: List, b: List): boolean {
  takeSteps(a.size * b.size)
  const others = itemsOf(b)
  return itemsOf(a).some((item) => others.some((other) => isEqual(item, other)))
}

const itemAt = (list: List, index: number): Value => (list.size === 0 ? none : new Optional(list.at(index)))

export const listFunctions: Record<string, (...args: never[]) => Value> = {
  '@in': isIn,
  isSorted,
  sum,
  min: extreme('min', -1),
  max: extreme('max', 1),
  indexOf,
  lastIndexOf,
  'lists.range': range,
  reverse: (list: List) => new ItemList(itemsOf(list).toReversed()),
  slice,
  flatten,
  distinct,
  sort: (list: List) => sortBy(list, list),
  '@sortByAssociatedKeys': sortBy,
  first: (list: List) => itemAt(list, 0),
  last: (list: List) => itemAt(list, list.size - 1),
  'optional.unwrap': unwrap,
  unwrapOpt: unwrap,
  'sets.contains': (a: List, b: List) => isWithin(b, a),
  'sets.intersects': hasCommon,
  'sets.equivalent': (a: List, b: List) => isWithin(a, b) && isWithin(b, a),
}
