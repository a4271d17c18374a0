import { isObject } from '../../../api/object/json-value.ts'
import { shortened } from '../../../api/object/short-text.ts'
import { nearestKey } from '../nearest-key.ts'

export class InvalidField extends Error {
  constructor(
    readonly field: string,
    readonly advice: string,
  ) {
    super(`${field}: ${advice}`)
  }
}

/** How a kind of document differs from plain JSON. `raw` is a value before `unwrap`. */
export interface Dialect<Raw = unknown> {
  /** The advice never quotes the document, but the path can. */
  error?(invalid: InvalidField, raw: Raw): Error
  /** Converts one level of a syntax tree. A mapping may become a Map, which keeps the order of numeric keys. */
  unwrap?(raw: Raw, wantsList: boolean): unknown
  allowsUnknown?(name: string, raw: Raw, parentPath: string): boolean
  /** Throws for a required or listed string that is not acceptable. */
  checkText?(text: string): void
  /** Appended to the advice for a wrong type or an unknown key. */
  hint?: string
  maxItems?: number
}

/** Reads a mapping that no schema has checked. Null and the empty string count as absent. Throws InvalidField. */
export class Fields<Key extends string = string> {
  readonly values: Readonly<Record<string, unknown>>
  readonly names: string[]

  /** @param keys if given, all other keys are refused */
  constructor(
    raw: unknown,
    readonly path: string,
    keys?: readonly Key[],
    private readonly dialect: Dialect = {},
  ) {
    const { hint = '' } = dialect
    const value = raw instanceof Map ? raw : (this.#unwrap(raw) ?? {})
    if (!isObject(value as unknown)) throw this.#error(path || 'the document', `expected a mapping${hint}`, raw)
    this.values = value instanceof Map ? Object.fromEntries(value) : value
    this.names = value instanceof Map ? [...value.keys()] : Object.keys(value)
    for (const name of this.names as Key[])
      if (keys && !keys.includes(name) && !dialect.allowsUnknown?.(name, this.values[name], path))
        throw this.error(name, `unknown field; the nearest valid field is "${nearestKey(name, keys)}"${hint}`)
  }

  pathOf(key: Key): string {
    return this.path + (this.path && !key.startsWith('[') ? '.' : '') + shortened(key)
  }

  error(key: Key, advice: string): Error {
    return this.#error(this.pathOf(key), advice, this.values[key])
  }

  /** True also for the empty string. */
  has(key: Key): boolean {
    return this.#unwrap(this.values[key]) !== undefined
  }

  text(key: Key): string | undefined {
    return this.#typed<string>(key, 'a string', (value) => typeof value === 'string') || undefined
  }

  required(key: Key): string {
    const text = this.text(key)
    if (!text) throw this.error(key, 'a value is required')
    this.dialect.checkText?.(text)
    return text
  }

  flag(key: Key): boolean | undefined {
    return this.#typed(key, 'true or false', (value) => typeof value === 'boolean')
  }

  number(key: Key, min = 0, max: number = Number.MAX_SAFE_INTEGER): number | undefined {
    const fits = (value: unknown) => Number.isInteger(value) && Number(value) >= min && Number(value) <= max
    return this.#typed(key, `a whole number from ${min} to ${max}`, fits)
  }

  /** `read` gets the list as a mapping with the keys `[0]`, `[1]` and so on. */
  items<T>(key: Key, read: (list: Fields, index: string) => T): T[] {
    const items = this.#unwrap(this.values[key], true) ?? []
    if (!Array.isArray(items)) throw this.error(key, 'expected a list')
    const { maxItems = Infinity } = this.dialect
    if (items.length > maxItems) throw this.error(key, `expected at most ${maxItems} items`)
    const byIndex = new Map(items.map((item, index) => [`[${index}]`, item]))
    const list = new Fields(byIndex, this.pathOf(key), undefined, this.dialect)
    return list.names.map((index) => read(list, index))
  }

  texts(key: Key): string[] {
    return this.items(key, (list, index) => (list.values[index] === '' ? '' : list.required(index)))
  }

  child<Inner extends string = string>(key: Key, keys?: readonly Inner[]): Fields<Inner> {
    return new Fields(this.values[key], this.pathOf(key), keys, this.dialect)
  }

  children<Inner extends string = string>(key: Key, keys?: readonly Inner[]): Fields<Inner>[] {
    return this.items(key, (list, index) => list.child(index, keys))
  }

  forbid(keys: Key[], advice: string): void {
    for (const key of keys) if (this.text(key)) throw this.error(key, advice)
  }

  #typed<T>(key: Key, expected: string, fits: (value: unknown) => boolean): T | undefined {
    const value = this.#unwrap(this.values[key])
    if (value === undefined || fits(value)) return value as T | undefined
    throw this.error(key, `expected ${expected}${this.dialect.hint ?? ''}`)
  }

  #unwrap(raw: unknown, wantsList = false): unknown {
    return (raw && this.dialect.unwrap ? this.dialect.unwrap(raw, wantsList) : raw) ?? undefined
  }

  #error(path: string, advice: string, raw: unknown): Error {
    const invalid = new InvalidField(path, advice)
    return this.dialect.error?.(invalid, raw) ?? invalid
  }
}

export function requireUnique<Key extends string>(items: Fields<Key>[], key: Key): void {
  const seen = new Set<string | undefined>()
  for (const item of items) {
    const value = item.text(key)
    if (value && seen.has(value)) throw item.error(key, 'an earlier item has the same value')
    seen.add(value)
  }
}
