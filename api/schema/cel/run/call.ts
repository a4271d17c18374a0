/** Calls of functions and operators. */
import type { CheckedCall } from '../checker.ts'
import { implementationOf } from '../library/library.ts'
import { compilePattern } from '../pattern.ts'
import type { CelType } from '../type.ts'
import { isEqual } from '../value/compare.ts'
import { CelError, CelMap, ItemList, List, noSuchOverload, Optional, typeOf, Uint, type Value } from '../value/value.ts'
import type { Attribute } from './attribute.ts'
import { type CallCost, costOfCall } from './cost.ts'
import type { Run } from './frame.ts'

/** How to come by a value. */
export interface Plan {
  run: Run
  /** It is known already. */
  constant?: { value: Value }
  attribute?: Attribute
}

const foldable = ['bool', 'bytes', 'double', 'duration', 'dyn', 'int', 'string', 'timestamp', 'type', 'uint']

export function callRun(call: CheckedCall, args: Plan[], isGathering: boolean): Plan {
  const { name, overloads } = call
  const runs = args.map(({ run }) => run)
  const special = specialCalls[name]
  if (special) return { run: special(runs) }
  const cost = costOfCall(name, overloads.length === 1)
  if (isGathering) return { run: gathering(runs) }
  const list = args[1]?.constant?.value
  if (name === '@in' && overloads.length === 1 && list instanceof ItemList && list.items.every(isPlain)) {
    return { run: member(runs[0]!, list) }
  }
  const pattern = args[1]?.constant?.value
  if ((name === 'find' || name === 'findAll') && typeof pattern === 'string') checkPattern(pattern)
  const run = plainCall(guarded(call), runs, cost)
  if (!foldable.includes(name) || !args[0]?.constant) return { run }
  const value = implementationOf(name)(args[0].constant.value)
  if (value instanceof CelError) throw new ConstantError(value.message)
  return { run: () => value, constant: { value } }
}

/** A constant that no value can be made of. */
export class ConstantError extends Error {}

function checkPattern(source: string): void {
  const pattern = compilePattern(source)
  if (typeof pattern === 'string') throw new ConstantError(pattern)
}

const isPlain = (value: Value) =>
  ['string', 'bigint', 'number', 'boolean'].includes(typeof value) || value === null || value instanceof Uint

function member(item: Run, { items }: ItemList): Run {
  return (frame) => {
    const value = item(frame)
    return value instanceof CelError ? value : items.some((one) => isEqual(one, value))
  }
}

/** Operators look themselves. */
const isOperator = (name: string) => /^(?:[_!-]|size$|@in$)/.test(name)

/** Types are looked at once more: what an expression knows of them before it runs is not all, and may be wrong. */
function guarded({ name, overloads, args }: CheckedCall): (...args: Value[]) => Value {
  const plain = implementationOf(name)
  const [overload] = overloads
  // The sum of nothing has a type too.
  const implementation: typeof plain =
    name === 'sum' && overloads.length === 1 ? (list) => plain(list!, overload!.result.name) : plain
  if (isOperator(name) || !overloads.some((overload) => overload.args.some(isNamed))) return implementation
  return (...values) => {
    const fits = overloads.some((overload) => args.every((_, i) => isOf(values[i]!, overload.args[i]!)))
    if (fits) return implementation(...values)
    return new CelError(`no such overload: ${name}(${values.map(typeOf).join(', ')})`, 'no-such-overload')
  }
}

const isNamed = ({ kind }: CelType) => kind !== 'dyn' && kind !== 'param'

function isOf(value: Value, { kind, name }: CelType): boolean {
  if (kind === 'dyn' || kind === 'param') return true
  if (kind === 'list') return value instanceof List
  return kind === 'map' ? value instanceof CelMap : typeOf(value) === name
}

function plainCall(call: (...args: Value[]) => Value, runs: Run[], cost: CallCost | undefined): Run {
  const [first, second] = runs
  if (runs.length === 1 && !cost) {
    return (frame) => {
      const value = first!(frame)
      frame.spend(1)
      return value instanceof CelError ? value : call(value)
    }
  }
  if (runs.length === 2) {
    return (frame) => {
      const [a, b] = [first!(frame), second!(frame)]
      const result = a instanceof CelError ? a : b instanceof CelError ? b : call(a, b)
      frame.spend(cost ? cost([a, b], result) : 1)
      return result
    }
  }
  return (frame) => {
    const values: Value[] = []
    let error: CelError | undefined
    for (const run of runs) {
      const value = run(frame)
      values.push(value)
      if (!(value instanceof CelError)) continue
      error = value
      break
    }
    if (error && values.length < runs.length) return error
    const result = error ?? call(...values)
    frame.spend(cost ? cost(values, result) : 1)
    return result
  }
}

function gathering([total, more]: Run[]): Run {
  return (frame) => {
    const [all, added] = [total!(frame), more!(frame)]
    if (all instanceof CelError) return all
    if (added instanceof CelError) return added
    frame.spend(1)
    if (!(all instanceof ItemList && added instanceof List)) return implementationOf('_+_')(all, added)
    for (const item of added) all.items.push(item)
    return all
  }
}

/** Ends with the first term that is `decisive`; an error counts only when there is none. */
function logical(decisive: boolean) {
  return (terms: Run[]): Run =>
    (frame) => {
      let error: CelError | undefined
      for (const term of terms) {
        const value = term(frame)
        if (value === decisive) return decisive
        if (value !== !decisive) error ??= value instanceof CelError ? value : noSuchOverload
      }
      return error ?? !decisive
    }
}

/** The first that has a value. */
function either(isUnwrapped: boolean) {
  return ([first, second]: Run[]): Run =>
    (frame) => {
      const value = first!(frame)
      if (!(value instanceof Optional)) return value instanceof CelError ? value : noSuchOverload
      if (value.value === undefined) return second!(frame)
      return isUnwrapped ? value.value : value
    }
}

const equality = (isWanted: boolean): ((args: Run[]) => Run) => {
  const cost = costOfCall(isWanted ? '_==_' : '_!=_', true)!
  return (args) => plainCall((a, b) => isEqual(a!, b!) === isWanted, args, cost)
}

/** Those that see errors, or do not need all of their arguments. */
const specialCalls: Record<string, ((args: Run[]) => Run) | undefined> = {
  '_&&_': logical(false),
  '_||_': logical(true),
  '_==_': equality(true),
  '_!=_': equality(false),
  or: either(false),
  orValue: either(true),
  '@not_strictly_false':
    ([term]) =>
    (frame) => {
      const value = term!(frame)
      frame.spend(1)
      return value !== false
    },
}
