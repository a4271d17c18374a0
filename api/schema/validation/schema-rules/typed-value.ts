/** Values as rules see them: by their schema. Upstream: pkg/cel/common/valuesunstructured.go of k8s.io/apiserver. */
import { isEqualJson } from '../../../object/json-value.ts'
import { isEqual } from '../../cel/value/compare.ts'
import { conversions, toText } from '../../cel/value/convert.ts'
import { JsonList, JsonMap, jsonValue } from '../../cel/value/json.ts'
import { timestampFromText } from '../../cel/value/time.ts'
import { CelError, CelMap, ItemList, List, Opaque, type Value } from '../../cel/value/value.ts'
import { writtenName } from '../structural/cel-type.ts'
import { isEmbedded, isIntOrString, isPreserving, itemsOf, type JsonSchema, valuesOf } from '../structural/schema.ts'

export type Read = (raw: unknown) => Value

const readers = new WeakMap<JsonSchema, Read>()

/** `isResource`: it has kind, version and a name, whatever its schema says. */
export function readerOf(schema: JsonSchema, isResource = isEmbedded(schema)): Read {
  const known = readers.get(schema)
  if (known) return known
  // What is in it is looked at when somebody looks: schemas are large.
  let read: Read | undefined
  const reader: Read = (raw) => {
    if (raw === null || raw === undefined) {
      return schema.nullable ? null : new CelError('invalid data, got null for schema with nullable=false')
    }
    read ??= makeReader(schema, isResource)
    return read(raw)
  }
  readers.set(schema, reader)
  return reader
}

const wrong = (wanted: string) => new CelError(`invalid data, expected ${wanted}`)

function makeReader(schema: JsonSchema, isResource: boolean): Read {
  if (isIntOrString(schema)) return jsonValue
  switch (schema.type) {
    case 'object':
      return objectReader(schema, isResource)
    case 'array':
      return listReader(schema)
    case 'string':
      return (raw) => (typeof raw === 'string' ? textValue(raw, schema.format) : wrong('string'))
    case 'number':
      return (raw) => (typeof raw === 'object' ? wrong('float') : Number(raw))
    case 'integer':
      return (raw) => {
        const value = jsonValue(raw)
        return typeof value === 'bigint' ? value : wrong('int')
      }
    case 'boolean':
      return (raw) => (typeof raw === 'boolean' ? raw : wrong('bool'))
    default:
      return isPreserving(schema) ? (raw) => new Unknown(raw) : () => new CelError('invalid type')
  }
}

function textValue(text: string, format: string | undefined): Value {
  switch (format) {
    case 'duration':
      return conversions.duration!(text)
    case 'date':
      return timestampFromText(`${text}T00:00:00Z`) ?? new CelError(`Invalid date formatted string ${text}`)
    case 'date-time':
      return timestampFromText(text.toUpperCase()) ?? new CelError(`Invalid date-time formatted string ${text}`)
    case 'byte':
      return new Uint8Array(Buffer.from(text, 'base64'))
    default:
      return text
  }
}

/** Nobody knows its type: it can only be compared. */
class Unknown extends Opaque {
  readonly type = 'unknown'
  private readonly raw: unknown

  constructor(raw: unknown) {
    super()
    this.raw = raw
  }

  equals(other: Value): boolean {
    return other instanceof Unknown && isEqualJson(this.raw, other.raw)
  }
}

interface Field {
  name: string
  read: Read
}

const text: JsonSchema = { type: 'string' }
const everyObjectHas: Record<string, JsonSchema> = {
  kind: text,
  apiVersion: text,
  metadata: { type: 'object', properties: { name: text, generateName: text } },
}

function objectReader(schema: JsonSchema, isResource: boolean): Read {
  const values = valuesOf(schema)
  if (!schema.properties && !isResource) {
    const read = values ? readerOf(values) : undefined
    if (read) return (raw) => new JsonMap(raw as Record<string, unknown>, read)
  }
  const fields = new Map<string, Field>()
  for (const [name, property] of Object.entries({ ...schema.properties, ...(isResource && everyObjectHas) })) {
    const written = writtenName(name)
    if (written !== undefined) fields.set(written, { name, read: readerOf(property) })
  }
  return (raw) => new TypedObject(raw as Record<string, unknown>, fields)
}

/** Only the fields that its schema names can be seen. */
class TypedObject extends CelMap {
  private readonly raw: Record<string, unknown>
  private readonly fields: ReadonlyMap<string, Field>

  constructor(raw: Record<string, unknown>, fields: ReadonlyMap<string, Field>) {
    super()
    this.raw = raw
    this.fields = fields
  }

  get size(): number {
    return Object.keys(this.raw).length
  }

  get(key: Value): Value | undefined {
    const field = this.fields.get(key as string)
    if (!field || !Object.hasOwn(this.raw, field.name)) return undefined
    const found = this.raw[field.name]
    return found === undefined || found === null ? undefined : field.read(found)
  }

  override isHiddenEqual(other: CelMap): boolean {
    if (!(other instanceof TypedObject)) return true
    const shown = new Set(Array.from(this.fields.values(), ({ name }) => name))
    return Object.entries(this.raw).every(
      ([key, value]) => shown.has(key) || !Object.hasOwn(other.raw, key) || isEqualJson(value, other.raw[key]),
    )
  }

  *keys(): Generator<string> {
    for (const key of this.fields.keys()) if (this.get(key) !== undefined) yield key
  }
}

function listReader(schema: JsonSchema): Read {
  const items = itemsOf(schema)
  if (!items) return () => new CelError('invalid array type, expected Items with a non-empty Schema')
  const read = readerOf(items)
  const plain = (raw: unknown) => new JsonList(raw as unknown[], read)
  const type = schema['x-kubernetes-list-type']
  if (type === 'set') return (raw) => new KeyedList(plain(raw), shown)
  if (type !== 'map') return plain
  const names = (schema['x-kubernetes-list-map-keys'] ?? []).map((name) => writtenName(name) ?? name)
  const keyOf = (item: Value) =>
    item instanceof CelMap ? names.map((name) => shown(item.get(name) ?? null)).join('\n') : ''
  return (raw) => new KeyedList(plain(raw), keyOf)
}

const shown = (value: Value) => `${typeof value} ${value === null ? '' : String(toText(value))}`

/** Sets, and lists whose items are known by keys: their order means nothing, and each key is there once. */
class KeyedList extends List {
  private readonly list: List
  private readonly keyOf: (item: Value) => string

  constructor(list: List, keyOf: (item: Value) => string) {
    super()
    this.list = list
    this.keyOf = keyOf
  }

  get size(): number {
    return this.list.size
  }

  at(index: number): Value {
    return this.list.at(index)
  }

  private byKey(): Map<string, Value> {
    return new Map(Array.from(this.list, (item) => [this.keyOf(item), item]))
  }

  override equals(other: List): boolean {
    const known = this.byKey()
    for (const item of other) {
      const own = known.get(this.keyOf(item))
      if (own === undefined || !isEqual(own, item)) return false
    }
    return true
  }

  override join(other: List): List {
    const joined = this.byKey()
    for (const item of other) joined.set(this.keyOf(item), item)
    return new KeyedList(new ItemList([...joined.values()]), this.keyOf)
  }
}
