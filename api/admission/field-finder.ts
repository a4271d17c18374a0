import { isObject, type JsonObject } from '../object/json-value.ts'
import type { Schema } from '../schema/schema.ts'

/** Names of fields, by the type that has them, e.g. `core-v1.PodSpec`. */
export type FieldsByType = ReadonlyMap<string, readonly string[]>

/** A field that an object has. */
export interface FoundField {
  /** Type and name, e.g. `core-v1.PodSpec` and `hostUsers`. */
  type: string
  name: string
  /** In the object, e.g. `spec.template.spec.hostUsers`. */
  path: string
  /** The object that contains the field. */
  owner: JsonObject
}

interface Place {
  type: string
  own: readonly string[]
  below: readonly [name: string, place: Place][]
}

/**
 * Finds the given fields in objects of any kind. It computes once per kind where their types occur, and visits only
 * those paths.
 */
export class FieldFinder {
  readonly #fields: FieldsByType
  /** Null if neither the schema nor anything below it has such a field. */
  readonly #places = new Map<Schema, Place | null>()

  constructor(fields: FieldsByType) {
    this.#fields = fields
  }

  find(schema: Schema, object: JsonObject): FoundField[] {
    const place = this.#placeOf(schema)
    const found: FoundField[] = []
    if (place) collect(object, place, '', found)
    return found
  }

  #placeOf(schema: Schema): Place | null {
    const known = this.#places.get(schema)
    if (known !== undefined) return known
    // Stops the recursion for a type that contains itself, such as a JSON schema.
    this.#places.set(schema, null)
    const type = `${schema.file}.${schema.name}`
    const own = this.#fields.get(type) ?? []
    const below = [...schema.properties].flatMap(([name, field]): [string, Place][] => {
      const place = field.schema && this.#placeOf(field.schema)
      return place ? [[name, place]] : []
    })
    const place = own.length + below.length === 0 ? null : { type, own, below }
    this.#places.set(schema, place)
    return place
  }
}

function collect(value: unknown, place: Place, path: string, found: FoundField[]): void {
  if (Array.isArray(value)) {
    for (const [i, element] of value.entries()) collect(element, place, `${path}[${i}]`, found)
    return
  }
  if (!isObject(value)) return
  const { type, own, below } = place
  const at = (name: string) => (path === '' ? name : `${path}.${name}`)
  for (const name of own) if (value[name] !== undefined) found.push({ type, name, path: at(name), owner: value })
  for (const [name, next] of below) if (value[name] !== undefined) collect(value[name], next, at(name), found)
}
