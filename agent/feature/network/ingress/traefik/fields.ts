import { isObject } from '../../../../../api/object/json-value.ts'
import type { CatalogueEntry } from '../model/catalogue.ts'
import { attempt, checkedText, quoted, ValidationError } from '../model/checks.ts'

const maxEntries = 256

/** Reads an object whose schema is not guaranteed. Throws ValidationError for a value of the wrong type. */
export class Fields {
  readonly values: Readonly<Record<string, unknown>>

  constructor(
    value: unknown,
    readonly path = 'spec',
  ) {
    if (!isObject(value ?? {})) throw new ValidationError(`${path} must be an object`)
    this.values = (value ?? {}) as Record<string, unknown>
  }

  has(name: string): boolean {
    return (this.values[name] ?? undefined) !== undefined
  }

  /** Empty text counts as absent. */
  text(name: string): string | undefined {
    return this.#typed<string>(name, 'text', (value) => typeof value === 'string') || undefined
  }

  required(name: string): string {
    const text = this.text(name)
    if (!text) throw new ValidationError(`${this.path}.${name} is required`)
    return checkedText(text, 1024)
  }

  flag(name: string): boolean | undefined {
    return this.#typed(name, 'true or false', (value) => typeof value === 'boolean')
  }

  number(name: string, least = 0, most = Number.MAX_SAFE_INTEGER): number | undefined {
    return this.#typed(
      name,
      `a whole number from ${least} to ${most}`,
      (value) => Number.isInteger(value) && Number(value) >= least && Number(value) <= most,
    )
  }

  texts(name: string): string[] {
    return this.#list<string>(name, 'string').map((text) => checkedText(text, 1024))
  }

  child(name: string): Fields {
    return new Fields(this.values[name], `${this.path}.${name}`)
  }

  children(name: string): Fields[] {
    return this.#list(name, 'object').map((value, index) => new Fields(value, `${this.path}.${name}[${index}]`))
  }

  #list<T>(name: string, type: string): T[] {
    const fits = (value: unknown) =>
      Array.isArray(value) && value.length <= maxEntries && value.every((one) => typeof one === type)
    return this.#typed<T[]>(name, `a list of up to ${maxEntries} ${type}s`, fits) ?? []
  }

  #typed<T>(name: string, expected: string, fits: (value: unknown) => boolean): T | undefined {
    if (!this.has(name)) return undefined
    if (fits(this.values[name])) return this.values[name] as T
    throw new ValidationError(`${this.path}.${name} must be ${expected}`)
  }
}

type Catalogue = ReadonlyMap<string, CatalogueEntry>

/** By spec, so each version of an object is searched once. */
const searched = new WeakMap<object, string[] | ValidationError>()

/**
 * The paths of the fields that have no effect. Throws ValidationError for a field that restricts access and is not enforced.
 * That includes unknown fields, which may be misspelled access rules, unless an entry `PARENT.*` covers them.
 */
export function ignoredFields(spec: unknown, catalogue: Catalogue): string[] {
  if (typeof spec !== 'object' || spec === null) return []
  const found = searched.get(spec) ?? attempt(() => search(spec, catalogue, ''))
  searched.set(spec, found)
  if (found instanceof ValidationError) throw found
  return found
}

function search(spec: unknown, catalogue: Catalogue, prefix: string): string[] {
  const below = [...catalogue.keys()].filter((key) => key.startsWith(prefix) && key.includes('.', prefix.length))
  const found = [spec]
    .flat()
    .filter(isObject)
    .flatMap(Object.entries)
    .flatMap(([name, value]) => {
      const path = prefix + name
      if (!value || (Array.isArray(value) && value.length === 0)) return []
      if (!catalogue.has(path) && below.some((key) => key[path.length] === '.' && key.startsWith(path)))
        return search(value, catalogue, `${path}.`)
      const entry = catalogue.get(path) ?? catalogue.get(`${prefix}*`)
      if (entry?.support === 'supported' || entry?.harmless.includes(value)) return []
      if (entry?.support === 'ignored') return path.slice(0, 80)
      throw new ValidationError(`the field ${quoted(path)} is not supported and may restrict access`)
    })
  return [...new Set(found)]
}
