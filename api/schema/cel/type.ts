/** Types of expressions, and which goes where another is wanted. Upstream: checker/types.go of cel-go. */
import { CelSyntaxError } from './node.ts'

export interface CelType {
  /** `param` is not known yet; `struct` has fields and `opaque` none; both are told by their name. */
  kind: 'simple' | 'dyn' | 'error' | 'list' | 'map' | 'type' | 'opaque' | 'struct' | 'param'
  name: string
  params: readonly CelType[]
  /** How many types it is made of. */
  size: number
  /** Of a struct. Undefined: any name is a field, and nobody knows of what type. */
  fields?: ReadonlyMap<string, CelType>
}

/** Macros can name a type that doubles each time: `{a: a}`. */
const maxSize = 10_000

function make(kind: CelType['kind'], name: string, params: readonly CelType[] = []): CelType {
  const size = params.reduce((sum, param) => sum + param.size, 1)
  if (size > maxSize) throw new CelSyntaxError(0, 'the types of this expression are too large')
  return { kind, name, params, size }
}

/** The same type of other parameters. */
export function withParams(type: CelType, change: (param: CelType) => CelType): CelType {
  return type.params.length === 0 ? type : { ...type, ...make(type.kind, type.name, type.params.map(change)) }
}

const simple = (name: string) => make('simple', name)
export const boolType = simple('bool')
export const intType = simple('int')
export const doubleType = simple('double')
export const stringType = simple('string')
export const bytesType = simple('bytes')
export const nullType = simple('null_type')
export const timestampType = simple('google.protobuf.Timestamp')
export const durationType = simple('google.protobuf.Duration')
export const dynType = make('dyn', 'dyn')
export const errorType = make('error', '!error!')
export const listType = (item: CelType) => make('list', 'list', [item])
export const mapType = (key: CelType, value: CelType) => make('map', 'map', [key, value])
export const typeType = (of?: CelType) => make('type', 'type', of ? [of] : [])
export const opaqueType = (name: string, ...params: CelType[]) => make('opaque', name, params)
export const optionalType = (of: CelType) => opaqueType('optional_type', of)
export const paramType = (name: string) => make('param', name)
export const structType = (name: string, fields?: ReadonlyMap<string, CelType>): CelType => ({
  ...make('struct', name),
  fields,
})

export const simpleTypes: Record<string, CelType> = {
  bool: boolType,
  int: intType,
  uint: simple('uint'),
  double: doubleType,
  string: stringType,
  bytes: bytesType,
  null_type: nullType,
  timestamp: timestampType,
  duration: durationType,
  dyn: dynType,
}

/** `list(string)`. */
export function typeText({ name, params }: CelType): string {
  return params.length === 0 ? name : `${name}(${params.map(typeText).join(', ')})`
}

const shortNames: Record<string, string | undefined> = {
  null_type: 'null',
  'google.protobuf.Timestamp': 'timestamp',
  'google.protobuf.Duration': 'duration',
}

/** The same, as faults name it. */
export function shownType({ name, params }: CelType): string {
  return params.length === 0 ? (shortNames[name] ?? name) : `${name}(${params.map(shownType).join(', ')})`
}

export function isSameType(a: CelType, b: CelType): boolean {
  if (a === b) return true
  if (a.kind !== b.kind || a.name !== b.name || a.params.length !== b.params.length) return false
  return a.params.every((param, i) => isSameType(param, b.params[i]!))
}

export const isOptional = ({ kind, name }: CelType) => kind === 'opaque' && name === 'optional_type'
const isAny = ({ kind }: CelType) => kind === 'dyn' || kind === 'error'

/** What the parameters of types turned out to be. */
export class Bindings {
  private readonly bound = new Map<string, CelType>()
  /** What was bound, and what it was before: to be taken back when the whole does not fit. */
  private readonly trail: [string, CelType | undefined][] = []
  private made = 0

  fresh(): CelType {
    return paramType(`_var${this.made++}`)
  }

  /** Whether each type may stand where the other is wanted. What is learned of parameters stays only if all may. */
  fits(types: readonly CelType[], wanted: readonly CelType[]): boolean {
    const start = this.trail.length
    if (this.allFit(types, wanted)) {
      this.trail.length = 0
      return true
    }
    while (this.trail.length > start) {
      const [name, before] = this.trail.pop()!
      if (before) this.bound.set(name, before)
      else this.bound.delete(name)
    }
    return false
  }

  /** With what is known put in; what stays unknown becomes `dyn` in the end. */
  resolve(type: CelType, isFinal = false): CelType {
    if (type.kind === 'param') {
      const bound = this.bound.get(type.name)
      if (bound) return this.resolve(bound, isFinal)
      return isFinal ? dynType : type
    }
    return withParams(type, (param) => this.resolve(param, isFinal))
  }

  private bind(name: string, type: CelType): void {
    this.trail.push([name, this.bound.get(name)])
    this.bound.set(name, type)
  }

  private allFit(types: readonly CelType[], wanted: readonly CelType[]): boolean {
    return types.length === wanted.length && types.every((type, i) => this.fit(type, wanted[i]!))
  }

  private fit(a: CelType, b: CelType): boolean {
    if (b.kind === 'param') {
      const { isRight, isBound } = this.substitute(a, b)
      if (isRight) return true
      if (isBound) return false
    }
    if (a.kind === 'param') return this.substitute(b, a).isRight
    if (isAny(a) || isAny(b)) return true
    if (a.name === 'null_type' || b.name === 'null_type') return isNullable(a.name === 'null_type' ? b : a)
    if (a.kind !== b.kind) return false
    if (a.kind === 'type') return true
    return a.name === b.name && this.allFit(a.params, b.params)
  }

  /** Whether the parameter may be this type. */
  private substitute(type: CelType, param: CelType): { isRight: boolean; isBound: boolean } {
    if (isSameType(type, param)) return { isRight: true, isBound: true }
    const bound = this.bound.get(param.name)
    if (!bound) {
      if (!this.isFreeOf(param, type)) return { isRight: false, isBound: false }
      this.bind(param.name, type)
      return { isRight: true, isBound: false }
    }
    if (isSameType(type, bound)) return { isRight: true, isBound: true }
    if (!this.fit(type, bound)) return { isRight: false, isBound: true }
    const general = mostGeneral(type, bound)
    if (this.isFreeOf(param, general)) this.bind(param.name, general)
    return { isRight: true, isBound: true }
  }

  private isFreeOf(param: CelType, type: CelType): boolean {
    if (type.kind !== 'param') return type.params.every((inner) => this.isFreeOf(param, inner))
    if (type.name === param.name) return false
    const bound = this.bound.get(type.name)
    return !bound || this.isFreeOf(param, bound)
  }
}

const isNullable = (type: CelType) =>
  ['opaque', 'struct'].includes(type.kind) ||
  [nullType, timestampType, durationType].some((one) => one.name === type.name)

/** Of two that fit each other. */
export function mostGeneral(a: CelType, b: CelType): CelType {
  return isLessSpecific(a, b) ? a : b
}

function isLessSpecific(a: CelType, b: CelType): boolean {
  if (a.kind === 'dyn' || a.kind === 'param') return true
  if (b.kind === 'dyn' || b.kind === 'param' || a.kind !== b.kind) return false
  if (a.kind === 'type') return true
  if (a.name !== b.name || a.params.length !== b.params.length) return false
  return a.params.every((param, i) => isLessSpecific(param, b.params[i]!))
}
