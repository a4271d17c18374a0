import { isObject } from '../../../../../api/object/json-value.ts'
import { type Dialect, Fields } from '../../../../framework/fields/fields.ts'
import type { CatalogueEntry } from '../model/catalogue.ts'
import { attempt, checkedText, quoted, ValidationError } from '../model/checks.ts'

const dialect: Dialect = {
  error: ({ field, advice }) => new ValidationError(`${field} is invalid: ${advice}`),
  checkText: (text) => checkedText(text, 1024),
  maxItems: 256,
}

/** Its methods throw ValidationError. */
export const specFields = (spec: unknown): Fields => new Fields(spec, 'spec', undefined, dialect)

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
