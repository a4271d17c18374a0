/** What expressions reckon with. Upstream: common/types of cel-go. */
import { takeCharacters } from './budget.ts'

/** Whole numbers are bigint, others are number. */
export type Value =
  | null
  | boolean
  | bigint
  | number
  | string
  | Uint8Array
  | Uint
  | Timestamp
  | Duration
  | List
  | CelMap
  | Optional
  | TypeName
  | Opaque
  | CelError

/** Errors are values: `a || b` holds when one of both does, whatever became of the other. */
export class CelError {
  readonly message: string
  /** Only on errors that a caller tells apart. */
  readonly code: CelErrorCode | undefined

  constructor(message: string, code?: CelErrorCode) {
    this.message = message
    this.code = code
  }
}

export type CelErrorCode = 'no-such-overload' | 'compile-error' | 'out-of-budget'

export const noSuchOverload = new CelError('no such overload', 'no-such-overload')

export class Uint {
  readonly value: bigint

  constructor(value: bigint) {
    this.value = value
  }
}

/** A timestamp. */
export class Timestamp {
  /** Since 1970. */
  readonly nanos: bigint
  /** How far from Greenwich it was written, `+02:00`: its text keeps that. */
  readonly zone: string | undefined

  constructor(nanos: bigint, zone?: string) {
    this.nanos = nanos
    this.zone = zone
  }
}

/** A duration. */
export class Duration {
  readonly nanos: bigint

  constructor(nanos: bigint) {
    this.nanos = nanos
  }
}

export abstract class List {
  abstract readonly size: number
  abstract at(index: number): Value

  *[Symbol.iterator](): Generator<Value> {
    for (let i = 0; i < this.size; i++) yield this.at(i)
  }

  /** Undefined: lists are compared item by item. */
  equals?(other: List): boolean
  /** Undefined: the items of the other follow. */
  join?(other: List): List
}

export class ItemList extends List {
  readonly items: Value[]

  constructor(items: Value[]) {
    super()
    this.items = items
  }

  get size(): number {
    return this.items.length
  }

  at(index: number): Value {
    return this.items[index]!
  }
}

export abstract class CelMap {
  /** An object of a named type says which. */
  readonly type: string = 'map'
  abstract readonly size: number
  /** Undefined when it is not there. */
  abstract get(key: Value): Value | undefined
  abstract keys(): Iterable<Value>
  /** Of what its keys do not show. */
  isHiddenEqual?(other: CelMap): boolean
}

export class EntryMap extends CelMap {
  readonly entries = new Map<string, [key: Value, value: Value]>()
  override readonly type: string

  constructor(type = 'map') {
    super()
    this.type = type
  }

  get size(): number {
    return this.entries.size
  }

  get(key: Value): Value | undefined {
    return this.entries.get(keyText(key) ?? '')?.[1]
  }

  /** What is wrong with the key. */
  set(key: Value, value: Value): CelError | undefined {
    const text = keyText(key)
    if (text === undefined) return new CelError('unsupported key type')
    this.entries.set(text, [key, value])
    return undefined
  }

  *keys(): Generator<Value> {
    for (const [key] of this.entries.values()) yield key
  }
}

/** The same for numbers that are equal, of whatever type; undefined: nothing of this type is a key. */
function keyText(key: Value): string | undefined {
  if (typeof key === 'string') return `"${key}`
  if (typeof key === 'boolean' || typeof key === 'bigint' || typeof key === 'number') return String(key)
  return key instanceof Uint ? String(key.value) : undefined
}

export class Optional {
  readonly value: Value | undefined

  constructor(value: Value | undefined) {
    this.value = value
  }
}

export const none = new Optional(undefined)

export class TypeName {
  readonly name: string

  constructor(name: string) {
    this.name = name
  }
}

/** Values of a library, which only its functions can look into: addresses, quantities, versions. */
export abstract class Opaque {
  abstract readonly type: string
  abstract equals(other: Value): boolean

  /** What string() makes of it. */
  get text(): string | undefined {
    return undefined
  }

  /** As costs count it. */
  get size(): number {
    return 1
  }
}

export function typeOf(value: Value): string {
  switch (typeof value) {
    case 'boolean':
      return 'bool'
    case 'bigint':
      return 'int'
    case 'number':
      return 'double'
    case 'string':
      return 'string'
  }
  if (value === null) return 'null_type'
  if (value instanceof List) return 'list'
  if (value instanceof CelMap || value instanceof Opaque) return value.type
  if (value instanceof Uint8Array) return 'bytes'
  if (value instanceof Uint) return 'uint'
  if (value instanceof Timestamp) return 'google.protobuf.Timestamp'
  if (value instanceof Duration) return 'google.protobuf.Duration'
  if (value instanceof Optional) return 'optional_type'
  return value instanceof TypeName ? 'type' : 'error'
}

const encoder = new TextEncoder()
export const bytesOf = (text: string): Uint8Array => encoder.encode(text)

/** In characters as Go counts them: those outside of the basic plane are one. */
export function lengthOf(text: string): number {
  takeCharacters(text.length)
  let length = text.length
  for (let i = 0; i < text.length; i++) if ((text.charCodeAt(i) & 0xfc00) === 0xd800) length--
  return length
}
