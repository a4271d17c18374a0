/** Whether an expression fits together, and of what type it is. Upstream: checker/checker.go of cel-go. */
import { functionOf, type Overload } from './functions.ts'
import { literalIssues } from './literal.ts'
import { type CelIssue, CelSyntaxError, type Fold, issueText, type Node } from './node.ts'
import { resolveOverloads } from './overloads.ts'
import { parseCel } from './parser.ts'
import {
  Bindings,
  boolType,
  type CelType,
  dynType,
  errorType,
  intType,
  isOptional,
  listType,
  mapType,
  mostGeneral,
  opaqueType,
  optionalType,
  shownType,
  simpleTypes,
  typeType,
} from './type.ts'

/** What an expression may speak of. */
export interface CelScope {
  variables: Readonly<Record<string, CelType>>
  /** Of an expression that makes a patch: the types that it can make, e.g. `Object{}`. */
  structs?(name: string): CelType | undefined
  /** Whether `cel.bind()` is there. */
  hasBind?: boolean
}

export interface CheckedCall {
  /** In full: `sets.contains`. */
  name: string
  /** With the one that it is called on, as the first. */
  args: Node[]
  /** The overloads that match. There are several if an argument's type is known only at run time. */
  overloads: Overload[]
}

/** What is known of each part of an expression without faults. */
export interface CheckedTree {
  node: Node
  types: ReadonlyMap<Node, CelType>
  /** Fields that are no fields: `authorizer.requestResource`. */
  wholeNames: ReadonlyMap<Node, string>
  calls: ReadonlyMap<Node, CheckedCall>
}

/** `names`: the variables that it uses. */
export type Checked =
  { type: CelType; names: ReadonlySet<string>; tree: CheckedTree; error?: undefined } | { error: string }

export function checkCel(source: string, scope: CelScope): Checked {
  try {
    const node = parseCel(source, scope.hasBind)
    const checker = new Checker(scope)
    const type = checker.finish(node)
    const { faults, names, types, wholeNames, calls } = checker
    if (faults.length === 0) return { type, names, tree: { node, types, wholeNames, calls } }
    return {
      error: issueText(
        source,
        faults.toSorted((a, b) => a.at - b.at),
      ),
    }
  } catch (error) {
    if (error instanceof CelSyntaxError) return { error: issueText(source, [error]) }
    throw error
  }
}

/** Names that stand for types: `type(a) == int`. */
const typeNames = new Set([
  'bool',
  'int',
  'uint',
  'double',
  'string',
  'bytes',
  'null_type',
  'list',
  'map',
  'type',
  'optional_type',
  'google.protobuf.Timestamp',
  'google.protobuf.Duration',
  'net.IP',
  'net.CIDR',
])

export const isTypeName = (name: string) => typeNames.has(name)

class Checker {
  readonly faults: CelIssue[] = []
  readonly names = new Set<string>()
  private readonly bindings = new Bindings()
  /** Macros use a part in several places: it is looked at once. */
  readonly types = new Map<Node, CelType>()
  readonly wholeNames = new Map<Node, string>()
  readonly calls = new Map<Node, CheckedCall>()
  private readonly locals: Record<string, CelType>[] = []
  private readonly scope: CelScope

  constructor(scope: CelScope) {
    this.scope = scope
  }

  finish(node: Node): CelType {
    const type = this.bindings.resolve(this.check(node), true)
    if (this.faults.length > 0) return type
    for (const [part, its] of this.types) this.types.set(part, this.bindings.resolve(its, true))
    this.faults.push(...literalIssues(this.types))
    return type
  }

  private fail(at: number, message: string): CelType {
    this.faults.push({ at, message })
    return errorType
  }

  private check(node: Node): CelType {
    const known = this.types.get(node)
    if (known) return known
    const type = this.typeOf(node)
    this.types.set(node, type)
    return type
  }

  private typeOf(node: Node): CelType {
    switch (node.kind) {
      case 'literal':
        return simpleTypes[node.type]!
      case 'ident':
        return this.lookUp(node.name) ?? this.undeclared(node.at, node.name)
      case 'select':
        return this.select(node)
      case 'call':
        return this.call(node)
      case 'list':
        return listType(this.join(node.items) ?? this.bindings.fresh())
      case 'map': {
        const keys = node.entries.map(({ key }) => ({ value: key, isOptional: false }))
        return mapType(this.join(keys) ?? this.bindings.fresh(), this.join(node.entries) ?? this.bindings.fresh())
      }
      case 'struct':
        return this.struct(node)
      default:
        return this.fold(node)
    }
  }

  private undeclared(at: number, name: string): CelType {
    return this.fail(at, `undeclared reference to '${name}' (in container '')`)
  }

  private lookUp(written: string): CelType | undefined {
    const name = written.replace(/^\./, '')
    for (const local of this.locals.toReversed()) {
      if (Object.hasOwn(local, name)) return local[name]
    }
    if (Object.hasOwn(this.scope.variables, name)) {
      this.names.add(name)
      return this.scope.variables[name]
    }
    if (isTypeName(name)) return typeType(opaqueType(name))
    const struct = this.scope.structs?.(name)
    return struct && typeType(struct)
  }

  private select(node: Extract<Node, { kind: 'select' }>): CelType {
    const name = node.isTest ? undefined : qualifiedName(node)
    const whole = name === undefined ? undefined : this.lookUp(name)
    if (whole) {
      this.wholeNames.set(node, name!)
      return whole
    }
    const type = this.field(node.at, node.operand, node.field)
    return node.isTest ? boolType : type
  }

  private field(at: number, operand: Node, name: string, isOptionalField = false): CelType {
    const outer = this.bindings.resolve(this.check(operand))
    const type = isOptional(outer) ? outer.params[0]! : outer
    const found = this.fieldOf(at, type, name)
    return isOptionalField || isOptional(outer) ? optionalType(found) : found
  }

  private fieldOf(at: number, type: CelType, name: string): CelType {
    if (type.kind === 'map') return type.params[1]!
    if (type.kind === 'struct') {
      return (type.fields ? type.fields.get(name) : dynType) ?? this.fail(at, `undefined field '${name}'`)
    }
    if (type.kind === 'param') this.bindings.fits([dynType], [type])
    else if (type.kind !== 'dyn' && type.kind !== 'error') {
      this.fail(at, `type '${shownType(type)}' does not support field selection`)
    }
    return dynType
  }

  private call(node: Extract<Node, { kind: 'call' }>): CelType {
    const { at, name, target, args } = node
    if (name === '_?._') return this.field(at, args[0]!, String((args[1] as { value?: unknown }).value), true)
    const types = args.map((arg) => this.check(arg))
    if (name === '_&&_' || name === '_||_') return this.logical(args, types)
    const prefix = target && qualifiedName(target)
    const spaced = prefix === undefined ? undefined : `${prefix}.${name}`
    if (spaced !== undefined && this.functionOf(spaced)) return this.overload(node, spaced, args, types)
    const all = target ? [this.check(target), ...types] : types
    if (!this.functionOf(name)) return this.undeclared(at, name)
    return this.overload(node, name, target ? [target, ...args] : args, all, target !== undefined)
  }

  private functionOf(written: string) {
    return functionOf(written.replace(/^\./, ''), this.scope.structs !== undefined)
  }

  private logical(args: Node[], types: CelType[]): CelType {
    let result = boolType
    for (const [i, type] of types.entries()) {
      if (!this.bindings.fits([type], [boolType])) result = this.mismatch(args[i]!.at, boolType, type)
    }
    return result
  }

  private mismatch(at: number, wanted: CelType, type: CelType): CelType {
    const text = (one: CelType) => shownType(this.bindings.resolve(one))
    return this.fail(at, `expected type '${text(wanted)}' but found '${text(type)}'`)
  }

  private overload(node: Node, name: string, args: Node[], types: CelType[], isMember = false): CelType {
    const { overloads, result } = resolveOverloads(this.functionOf(name)!, types, isMember, this.bindings)
    this.calls.set(node, { name: name.replace(/^\./, ''), args, overloads })
    if (result) return result
    const texts = types.map((type) => shownType(this.bindings.resolve(type, true)))
    const call = isMember ? `${texts[0]}.(${texts.slice(1).join(', ')})` : `(${texts.join(', ')})`
    return this.fail(node.at, `found no matching overload for '${name}' applied to '${call}'`)
  }

  /** Of items that must be alike; undefined when there are none. */
  private join(items: { value: Node; isOptional: boolean }[]): CelType | undefined {
    let joined: CelType | undefined
    for (const { value, isOptional: isLeftOut } of items) {
      const type = isLeftOut ? this.unwrapped(value) : this.check(value)
      if (!joined) joined = type
      else if (this.bindings.fits([joined], [type])) joined = mostGeneral(joined, type)
      else joined = dynType
    }
    return joined
  }

  private unwrapped(value: Node): CelType {
    const type = this.bindings.resolve(this.check(value))
    if (isOptional(type)) return type.params[0]!
    if (type.kind !== 'dyn') this.mismatch(value.at, optionalType(type), type)
    return type
  }

  private struct(node: Extract<Node, { kind: 'struct' }>): CelType {
    const found = this.lookUp(node.name)
    if (!found) return this.undeclared(node.at, node.name)
    const type =
      found.kind === 'type' ? (found.params[0] ?? errorType) : this.fail(node.at, `'${node.name}' is not a type`)
    if (type.kind !== 'struct') return this.fail(node.at, `'${node.name}' is not a message type`)
    for (const { at, name, value, isOptional: isLeftOut } of node.fields) {
      const given = isLeftOut ? this.unwrapped(value) : this.check(value)
      const wanted = this.fieldOf(at, type, name)
      if (this.bindings.fits([wanted], [given])) continue
      const texts = `'${shownType(wanted)}' but provided type is '${shownType(this.bindings.resolve(given))}'`
      this.fail(at, `expected type of field '${name}' is ${texts}`)
    }
    return type
  }

  private fold(node: Fold): CelType {
    const range = this.bindings.resolve(this.check(node.range))
    const total = this.check(node.initial)
    const types = this.itemTypes(node, range)
    this.locals.push({ [node.accumulator]: total })
    this.locals.push(Object.fromEntries(node.variables.map((name, i) => [name, types[i]!])))
    const assert = (part: Node, wanted: CelType) => {
      const type = this.check(part)
      if (!this.bindings.fits([wanted], [type])) this.mismatch(part.at, wanted, type)
    }
    assert(node.condition, boolType)
    assert(node.step, total)
    this.locals.pop()
    const result = this.check(node.result)
    this.locals.pop()
    return this.bindings.resolve(result)
  }

  private itemTypes({ range: { at }, variables }: Fold, range: CelType): CelType[] {
    const isPair = variables.length === 2
    if (range.kind === 'list') return isPair ? [intType, range.params[0]!] : [range.params[0]!]
    if (range.kind === 'map') return [...range.params]
    if (range.kind === 'param') this.bindings.fits([dynType], [range])
    else if (range.kind !== 'dyn' && range.kind !== 'error') {
      const why = 'cannot be range of a comprehension (must be list, map, or dynamic)'
      this.fail(at, `expression of type '${shownType(range)}' ${why}`)
      return [errorType, errorType]
    }
    return [dynType, dynType]
  }
}

/** `a.b.c`, when it is nothing but names. */
function qualifiedName(node: Node): string | undefined {
  const names: string[] = []
  let one = node
  while (one.kind === 'select' && !one.isTest) {
    names.unshift(one.field)
    one = one.operand
  }
  return one.kind === 'ident' ? [one.name, ...names].join('.') : undefined
}
