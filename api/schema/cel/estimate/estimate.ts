/** The most and the least that an expression will cost, before it runs. Upstream: checker/cost.go of cel-go. */
import type { CheckedTree } from '../checker.ts'
import type { Fold, Node } from '../node.ts'
import type { CelType } from '../type.ts'
import { type Argument, type Estimate, estimateCall } from './call.ts'
import { fixed, plus, type Range, sum, times, union, unknown } from './range.ts'

/**
 * How large what stands there can be: a variable's name, then fields, `@items`, `@keys` and `@values`. Undefined: nobody
 * knows.
 */
export type SizeAt = (path: readonly string[]) => Range | undefined

export function estimateCost(tree: CheckedTree, sizeAt: SizeAt = () => undefined): Range {
  return new Coster(tree, sizeAt).cost(tree.node)
}

/** Of what is in a list or map. */
interface Entry {
  kind: 'list' | 'map'
  key: Range
  value: Range
}

interface Local {
  path: readonly string[]
  size?: Range
  entry?: Entry
}

const both = (a: Entry | undefined, b: Entry | undefined): Entry | undefined =>
  a && b && { kind: a.kind, key: union(a.key, b.key), value: union(a.value, b.value) }

class Coster {
  private readonly paths = new Map<Node, readonly string[]>()
  private readonly sizes = new Map<Node, Range>()
  private readonly entries = new Map<Node, Entry>()
  private readonly locals = new Map<string, Local[]>()
  private readonly known = new Map<Node, Range>()
  private readonly tree: CheckedTree
  private readonly sizeAt: SizeAt

  constructor(tree: CheckedTree, sizeAt: SizeAt) {
    this.tree = tree
    this.sizeAt = sizeAt
  }

  /** Macros use a part in several places, one in the other: each is looked at once. */
  cost(node: Node): Range {
    const known = this.known.get(node)
    if (known) return known
    const cost = this.costOf(node)
    this.known.set(node, cost)
    return cost
  }

  private costOf(node: Node): Range {
    switch (node.kind) {
      case 'literal':
        return fixed(0)
      case 'ident':
        this.paths.set(node, this.local(node.name)?.path ?? [node.name])
        return fixed(1)
      case 'select':
        return this.select(node)
      case 'call':
        return this.call(node)
      case 'list': {
        const costs = node.items.map(({ value }) => this.cost(value))
        const value = this.unionOf(node.items.map((item) => item.value))
        this.entries.set(node, { kind: 'list', key: fixed(1), value })
        return plus(sum(costs), fixed(10))
      }
      case 'map': {
        const costs = node.entries.flatMap(({ key, value }) => [this.cost(key), this.cost(value)])
        const [key, value] = [node.entries.map((entry) => entry.key), node.entries.map((entry) => entry.value)]
        this.entries.set(node, { kind: 'map', key: this.unionOf(key), value: this.unionOf(value) })
        return plus(sum(costs), fixed(30))
      }
      case 'struct':
        return plus(sum(node.fields.map(({ value }) => this.cost(value))), fixed(40))
      default:
        return this.fold(node)
    }
  }

  private unionOf(nodes: Node[]): Range {
    return nodes.length === 0 ? fixed(0) : nodes.map((node) => this.size(node) ?? unknown).reduce(union)
  }

  private typeOf(node: Node): CelType {
    return this.tree.types.get(node)!
  }

  private local(name: string): Local | undefined {
    return this.locals.get(name)?.at(-1)
  }

  private select(node: Extract<Node, { kind: 'select' }>): Range {
    const { operand, field, isTest } = node
    const whole = this.tree.wholeNames.get(node)
    if (whole !== undefined) {
      this.paths.set(node, [whole])
      return fixed(1)
    }
    const cost = this.cost(operand)
    if (isTest) return cost
    this.paths.set(node, [...this.pathOf(operand), field])
    return ['map', 'struct', 'param'].includes(this.typeOf(operand).kind) ? plus(cost, fixed(1)) : cost
  }

  private pathOf(node: Node): readonly string[] {
    return (node.kind === 'ident' && this.local(node.name)?.path) || (this.paths.get(node) ?? [])
  }

  /** As far as it is known. */
  private size(node: Node): Range | undefined {
    const known = this.sizes.get(node) ?? ownSize(node)
    if (known) return known
    const path = this.pathOf(node)
    const declared = path.length > 0 ? this.sizeAt(path) : undefined
    if (declared) {
      this.sizes.set(node, declared)
      return declared
    }
    if (isScalar(this.typeOf(node))) return fixed(1)
    return node.kind === 'ident' ? this.local(node.name)?.size : undefined
  }

  private entry(node: Node): Entry | undefined {
    return this.entries.get(node) ?? (node.kind === 'ident' ? this.local(node.name)?.entry : undefined)
  }

  private copy(to: Node, from: Node): void {
    const [size, entry] = [this.size(from), this.entry(from)]
    if (size) this.sizes.set(to, size)
    if (entry) this.entries.set(to, entry)
  }

  private argument(node: Node): Argument {
    const path = this.pathOf(node)
    return {
      node,
      type: this.typeOf(node),
      size: this.size(node) ?? unknown,
      itemSize: () => (path.length > 0 ? this.sizeAt([...path, '@items']) : undefined) ?? unknown,
    }
  }

  private call(node: Extract<Node, { kind: 'call' }>): Range {
    const { name, args } = node
    if (name === 'dyn') {
      const cost = this.cost(args[0]!)
      this.copy(node, args[0]!)
      return plus(cost, fixed(1))
    }
    if (name === '_&&_' || name === '_||_') {
      const costs = args.map((arg) => this.cost(arg))
      return [costs[0]![0], sum(costs)[1]]
    }
    const call = this.tree.calls.get(node)
    if (!call) return plus(sum(args.map((arg) => this.cost(arg))), fixed(1))
    const costs = call.args.map((arg) => this.cost(arg))
    if (name === '_?_:_') return this.conditional(node, call.args, costs)
    const given = call.args.map((arg) => this.argument(arg))
    let total: Estimate | undefined
    for (const overload of call.overloads) {
      const found = estimateCall(call.name, given, overload)
      const size = total?.size && found.size ? union(total.size, found.size) : (found.size ?? total?.size)
      total = { cost: total ? union(total.cost, found.cost) : found.cost, size }
    }
    this.track(node, call.name, call.args)
    const size = total?.size ?? this.size(node)
    if (size) this.sizes.set(node, size)
    return plus(sum(costs), total?.cost ?? fixed(0))
  }

  /** What is known of the result by where it comes from. */
  private track(node: Node, name: string, args: Node[]): void {
    if (name === '_+_') {
      const entry = both(this.entry(args[0]!), this.entry(args[1]!))
      if (entry) this.entries.set(node, entry)
    }
    if (name !== '_[_]') return
    const { kind } = this.typeOf(args[0]!)
    const value = this.entry(args[0]!)?.value
    if (value) this.sizes.set(node, value)
    this.paths.set(node, [...this.pathOf(args[0]!), kind === 'list' ? '@items' : '@values'])
  }

  private conditional(node: Node, [, yes, no]: Node[], [test, ifTrue, ifFalse]: Range[]): Range {
    const entry = both(this.entry(yes!), this.entry(no!))
    if (entry) this.entries.set(node, entry)
    this.sizes.set(node, union(this.size(yes!) ?? unknown, this.size(no!) ?? unknown))
    return plus(test!, union(ifTrue!, ifFalse!))
  }

  private within<T>(name: string, local: Local, run: () => T): T {
    const stack = this.locals.get(name) ?? []
    this.locals.set(name, [...stack, local])
    const result = run()
    this.locals.set(name, stack)
    return result
  }

  private fold(node: Fold): Range {
    const { range, initial, condition, step, result, accumulator } = node
    const start = plus(this.cost(range), this.cost(initial))
    const total: Local = { path: this.pathOf(initial), size: this.size(initial), entry: this.entry(initial) }
    const isBind = range.kind === 'list' && range.items.length === 0 && accumulator !== '@result'
    if (isBind) {
      const cost = this.within(accumulator, total, () => this.cost(result))
      this.copy(node, result)
      return plus(start, cost)
    }
    const [first, second] = this.iterated(node)
    const [loop, end] = this.within(accumulator, total, () => {
      const inside = () => plus(this.cost(condition), this.cost(step))
      const inner = second ? () => this.within(node.variables[1]!, second, inside) : inside
      return [this.within(node.variables[0]!, first!, inner), this.cost(result)] as const
    })
    const count = this.size(range) ?? unknown
    if (initial.kind === 'literal') this.sizes.set(node, fixed(1))
    else if (initial.kind === 'list' || initial.kind === 'map') {
      this.sizes.set(node, count)
      const entry = this.entries.get(step)
      if (entry) this.entries.set(node, entry)
    }
    return plus(plus(start, end), times(count, loop))
  }

  private iterated({ range, variables }: Fold): Local[] {
    const entry = this.entry(range)
    const isList = (entry?.kind ?? this.typeOf(range).kind) === 'list'
    const path = this.pathOf(range)
    const at = (name: string, size: Range | undefined): Local => ({ path: [...path, name], size })
    const value = at(isList ? '@items' : '@values', entry?.value)
    if (variables.length === 2) return [at(isList ? '@indices' : '@keys', entry?.key), value]
    return [isList ? value : at('@keys', entry?.key)]
  }
}

function ownSize(node: Node): Range | undefined {
  if (node.kind === 'list') return fixed(node.items.length)
  if (node.kind === 'map') return fixed(node.entries.length)
  if (node.kind !== 'literal') return undefined
  const { value } = node
  return fixed(typeof value === 'string' ? [...value].length : value instanceof Uint8Array ? value.length : 1)
}

const scalars = new Set(['bool', 'double', 'int', 'uint', 'google.protobuf.Duration', 'google.protobuf.Timestamp'])
const isScalar = (type: CelType): boolean =>
  scalars.has(type.name) || (type.name === 'optional_type' && isScalar(type.params[0]!))
