/** Plain JSON as expressions see it, read only as far as they look. */
import { LongNumber } from '../../../object/long-number.ts'
import { takeSteps } from './budget.ts'
import { CelMap, List, type Value } from './value.ts'

type Read = (raw: unknown) => Value

/** Without a schema: whole numbers are int, others double. */
export function jsonValue(raw: unknown): Value {
  if (typeof raw === 'string' || typeof raw === 'boolean') return raw
  if (typeof raw === 'number') return Number.isSafeInteger(raw) ? BigInt(raw) : raw
  if (raw === null || raw === undefined) return null
  if (raw instanceof LongNumber) return BigInt(raw.toString())
  return Array.isArray(raw) ? new JsonList(raw, jsonValue) : new JsonMap(raw as Record<string, unknown>, jsonValue)
}

export class JsonList extends List {
  readonly raw: readonly unknown[]
  protected readonly read: Read

  constructor(raw: readonly unknown[], read: Read) {
    super()
    this.raw = raw
    this.read = read
  }

  get size(): number {
    return this.raw.length
  }

  at(index: number): Value {
    return this.read(this.raw[index])
  }
}

export class JsonMap extends CelMap {
  private readonly raw: Readonly<Record<string, unknown>>
  private readonly read: Read

  constructor(raw: Readonly<Record<string, unknown>>, read: Read) {
    super()
    this.raw = raw
    this.read = read
  }

  get size(): number {
    let size = 0
    for (const key in this.raw) if (this.raw[key] !== undefined) size++
    takeSteps(size >> 4)
    return size
  }

  get(key: Value): Value | undefined {
    if (typeof key !== 'string' || !Object.hasOwn(this.raw, key)) return undefined
    const found = this.raw[key]
    return found === undefined ? undefined : this.read(found)
  }

  /** A field without a value is not there. */
  *keys(): Generator<string> {
    for (const key of Object.keys(this.raw)) if (this.raw[key] !== undefined) yield key
  }
}
