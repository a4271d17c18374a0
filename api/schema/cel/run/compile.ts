/**
 * Expressions as closures, made once and run often. Upstream: interpreter/planner.go of cel-go, whose costs these are:
 * what is constant costs nothing, since it is reckoned here.
 */
import { type CheckedTree, isTypeName } from '../checker.ts'
import type { Fold, Node } from '../node.ts'
import { CelError, CelMap, EntryMap, ItemList, List, Optional, TypeName, Uint, type Value } from '../value/value.ts'
import { type Attribute, attributeRun, presence, resolver, withStep } from './attribute.ts'
import { callRun, type Plan } from './call.ts'
import { costs } from './cost.ts'
import type { Run } from './frame.ts'

type NodeOf<Kind extends Node['kind']> = Extract<Node, { kind: Kind }>

export function compileTree(tree: CheckedTree): Run {
  return new Compiler(tree).plan(tree.node).run
}

export const constant = (value: Value): Plan => ({ run: () => value, constant: { value } })
const fromAttribute = (attribute: Attribute): Plan => ({ run: attributeRun(attribute), attribute })
/** A way that begins where another expression ends. */
const attributeOf = ({ attribute, run }: Plan): Attribute => attribute ?? { root: run, base: 1, steps: [] }

class Compiler {
  private readonly tree: CheckedTree
  private readonly scopes: Map<string, Run>[] = []
  /** Macros use a part in several places, one in the other: each is looked at once. */
  private readonly plans = new Map<Node, Plan>()
  private places = 0

  constructor(tree: CheckedTree) {
    this.tree = tree
  }

  plan(node: Node): Plan {
    const known = this.plans.get(node)
    if (known) return known
    const plan = this.planOf(node)
    this.plans.set(node, plan)
    return plan
  }

  private planOf(node: Node): Plan {
    switch (node.kind) {
      case 'literal':
        return constant(literal(node))
      case 'ident':
        return this.name(node.name.replace(/^\./, ''))
      case 'select':
        return this.select(node)
      case 'call':
        return this.call(node)
      case 'list':
        return this.list(node)
      case 'map':
        return this.map(node)
      case 'struct':
        return this.struct(node)
      default:
        return { run: this.fold(node) }
    }
  }

  private name(name: string): Plan {
    const local = this.scopes.findLast((scope) => scope.has(name))?.get(name)
    if (local) return fromAttribute({ root: local, base: 1, steps: [] })
    if (isTypeName(name)) return constant(new TypeName(name))
    const missing = new CelError(`no such attribute(s): ${name}`)
    const root: Run = ({ variables }) => (Object.hasOwn(variables, name) ? variables[name]! : missing)
    return fromAttribute({ root, base: 1, steps: [] })
  }

  private select(node: NodeOf<'select'>): Plan {
    const whole = this.tree.wholeNames.get(node)
    if (whole !== undefined) return this.name(whole)
    const operand = attributeOf(this.plan(node.operand))
    if (node.isTest) return { run: presence(resolver(operand), node.field) }
    return fromAttribute(withStep(operand, { key: () => node.field, isOptional: false }))
  }

  private call(node: NodeOf<'call'>): Plan {
    const { name, args } = node
    if (name === '_?_:_') return this.conditional(args.map((arg) => this.plan(arg)))
    if (['_[_]', '_[?_]', '_?._'].includes(name)) {
      const [operand, index] = args.map((arg) => this.plan(arg)) as [Plan, Plan]
      const key = index.attribute ? resolver(index.attribute) : index.run
      return fromAttribute(withStep(attributeOf(operand), { key, isOptional: name !== '_[_]' }))
    }
    const checked = this.tree.calls.get(node) ?? { name, args, overloads: [] }
    // Macros gather what they make in a list of their own: nobody else sees how it grows.
    const isGathering = name === '_+_' && args[0]!.kind === 'ident' && args[0]!.name === '@result'
    return callRun(
      checked,
      checked.args.map((arg) => this.plan(arg)),
      isGathering,
    )
  }

  private conditional([condition, yes, no]: Plan[]): Plan {
    const test = condition!.run
    const [whenTrue, whenFalse] = [yes!, no!].map(({ attribute, run }) => (attribute ? resolver(attribute) : run))
    const root: Run = (frame) => {
      const value = test(frame)
      if (value === true) return whenTrue!(frame)
      if (value === false) return whenFalse!(frame)
      return value instanceof CelError ? value : new CelError('no such overload', 'no-such-overload')
    }
    return fromAttribute({ root, base: 0, steps: [] })
  }

  private list({ items }: NodeOf<'list'>): Plan {
    const plans = items.map(({ value }) => this.plan(value))
    if (plans.every((plan) => plan.constant) && !items.some(({ isOptional }) => isOptional)) {
      return constant(new ItemList(plans.map((plan) => plan.constant!.value)))
    }
    return {
      run: (frame) => {
        frame.spend(costs.list)
        const values: Value[] = []
        for (const [i, plan] of plans.entries()) {
          const value = plan.run(frame)
          if (value instanceof CelError) return value
          if (!items[i]!.isOptional) values.push(value)
          else if (!(value instanceof Optional)) {
            return new CelError('cannot initialize optional list element from non-optional value')
          } else if (value.value !== undefined) values.push(value.value)
        }
        return new ItemList(values)
      },
    }
  }

  private map({ entries }: NodeOf<'map'>): Plan {
    const plans = entries.map(({ key, value, isOptional }) => ({
      key: this.plan(key),
      value: this.plan(value),
      isOptional,
    }))
    const isConstant = plans.every(({ key, value, isOptional }) => key.constant && value.constant && !isOptional)
    const run = entriesRun(plans, () => new EntryMap(), isConstant ? 0 : costs.map)
    return isConstant ? constantOf(run) : { run }
  }

  private struct({ name, fields }: NodeOf<'struct'>): Plan {
    const plans = fields.map((field) => ({
      key: constant(field.name),
      value: this.plan(field.value),
      isOptional: field.isOptional,
    }))
    const type = name.replace(/^\./, '')
    return { run: entriesRun(plans, () => new EntryMap(type), costs.struct) }
  }

  private fold(node: Fold): Run {
    const range = this.plan(node.range).run
    const initial = this.initial(node.initial)
    const total = this.places++
    const places = node.variables.map(() => this.places++)
    // What a name stands for is reckoned when it is first used: it may never be.
    const accumulator: Run = (frame) => {
      const known = frame.locals[total]
      if (known !== undefined) return known
      const value = initial(frame)
      frame.locals[total] = value
      return value
    }
    this.scopes.push(new Map([[node.accumulator, accumulator]]))
    this.scopes.push(new Map(node.variables.map((name, i) => [name, ({ locals }) => locals[places[i]!]!])))
    const [condition, step] = [this.plan(node.condition).run, this.plan(node.step).run]
    this.scopes.pop()
    const result = this.plan(node.result).run
    this.scopes.pop()
    const isPair = places.length === 2
    return (frame) => {
      const { locals } = frame
      const over = range(frame)
      if (over instanceof CelError) return over
      if (!(over instanceof List || over instanceof CelMap)) return new CelError('expected iterable type')
      locals[total] = undefined
      let index = 0n
      for (const item of over instanceof List ? over : over.keys()) {
        if (isPair) {
          locals[places[0]!] = over instanceof List ? index++ : item
          locals[places[1]!] = over instanceof List ? item : over.get(item)
        } else locals[places[0]!] = item
        if (condition(frame) === false) break
        locals[total] = step(frame)
      }
      return result(frame)
    }
  }

  /** Lists and maps that macros begin with grow in place. */
  private initial(node: Node): Run {
    if (node.kind === 'list' && node.items.length === 0) return () => new ItemList([])
    if (node.kind === 'map' && node.entries.length === 0) return () => new EntryMap()
    return this.plan(node).run
  }
}

function literal({ type, value }: NodeOf<'literal'>): Value {
  return type === 'uint' ? new Uint(value as bigint) : (value as Value)
}

/** Runs it now: its parts are known. */
function constantOf(run: Run): Plan {
  const value = run(undefined as never)
  return value instanceof CelError ? { run } : constant(value)
}

interface EntryPlan {
  key: Plan
  value: Plan
  isOptional: boolean
}

function entriesRun(plans: EntryPlan[], create: () => EntryMap, cost: number): Run {
  return (frame) => {
    if (cost > 0) frame.spend(cost)
    const map = create()
    for (const { key, value, isOptional } of plans) {
      const [name, its] = [key.run(frame), value.run(frame)]
      if (name instanceof CelError) return name
      if (its instanceof CelError) return its
      if (isOptional && !(its instanceof Optional)) {
        return new CelError(`cannot initialize optional entry '${String(name)}' from non-optional value`)
      }
      const given = isOptional ? (its as Optional).value : its
      const wrong = given === undefined ? undefined : map.set(name, given)
      if (wrong) return wrong
    }
    return map
  }
}
