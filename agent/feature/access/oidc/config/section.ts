import { shortened } from '../../../../../api/object/short-text.ts'
import { nearestKey } from '../../../../framework/nearest-key.ts'

export class ConfigurationError extends Error {
  override readonly name = 'ConfigurationError'
}

/** One mapping of the configuration. It refuses unknown fields, because a misspelled rule would let users in. */
export class Section<Key extends string> {
  readonly #fields: Partial<Record<Key, unknown>>

  constructor(
    value: unknown,
    private readonly prefix: string,
    keys: readonly Key[],
  ) {
    this.#fields = value ?? {}
    if (typeof this.#fields !== 'object' || Array.isArray(value))
      throw new ConfigurationError(`${prefix.slice(0, -1) || 'the document'}: expected a mapping`)
    const unknown = Object.keys(this.#fields).find((key) => !keys.includes(key as Key))
    if (unknown !== undefined)
      throw this.error(
        shortened(unknown) as Key,
        `unknown field; the nearest valid field is "${nearestKey(shortened(unknown), keys)}"`,
      )
  }

  error(key: Key, message: string): ConfigurationError {
    return new ConfigurationError(`${this.pathOf(key)}: ${message}`)
  }

  pathOf(key: Key): string {
    return this.prefix + key
  }

  has(key: Key): boolean {
    return (this.#fields[key] ?? undefined) !== undefined
  }

  /** Empty if absent. */
  text(key: Key): string {
    const value = this.#fields[key] ?? ''
    if (typeof value !== 'string') throw this.error(key, 'expected a string')
    return value
  }

  required(key: Key): string {
    if (this.text(key) === '') throw this.error(key, 'a value is required')
    return this.text(key)
  }

  flag(key: Key): boolean {
    const value = this.#fields[key] ?? false
    if (typeof value !== 'boolean') throw this.error(key, 'expected true or false')
    return value
  }

  list(key: Key): unknown[] {
    const value = this.#fields[key] ?? []
    if (!Array.isArray(value)) throw this.error(key, 'expected a list')
    return value
  }

  section<Inner extends string>(key: Key, keys: readonly Inner[]): Section<Inner> {
    return new Section(this.#fields[key], `${this.pathOf(key)}.`, keys)
  }

  sections<Inner extends string>(key: Key, keys: readonly Inner[]): Section<Inner>[] {
    return this.list(key).map((item, index) => new Section(item, `${this.pathOf(key)}[${index}].`, keys))
  }

  forbid(keys: Key[], reason: string): void {
    for (const key of keys) if (this.text(key) !== '') throw this.error(key, reason)
  }
}

export function requireUnique<Key extends string>(sections: Section<Key>[], key: Key): void {
  const seen = new Set<string>()
  for (const section of sections) {
    const value = section.text(key)
    if (value !== '' && seen.has(value)) throw section.error(key, 'an earlier item has the same value')
    seen.add(value)
  }
}
