/** How large a value of a schema can be within one request. Upstream: pkg/cel/common/schemas.go of k8s.io/apiserver. */
import { writtenName } from './cel-type.ts'
import { isEmbedded, isIntOrString, itemsOf, type JsonSchema, valuesOf } from './schema.ts'

export const maxRequestBytes = 3 * 1024 * 1024

export interface DeclaredSize {
  /** The most characters, items or entries. */
  most: number
  /** The fewest bytes of it as JSON. */
  leastBytes: number
  /** Of items, or of the values of a map. */
  inner?: DeclaredSize
  isMap?: boolean
  fields?: Map<string, DeclaredSize>
}

const longest = maxRequestBytes - 2
const simple = new Map<string, DeclaredSize>([
  ['boolean', { most: 0, leastBytes: 4 }],
  ['number', { most: 0, leastBytes: 1 }],
  ['integer', { most: 0, leastBytes: 1 }],
])
const text = { most: longest, leastBytes: 2 }
const metadata: DeclaredSize = {
  most: 0,
  leastBytes: 2,
  fields: new Map([
    ['name', text],
    ['generateName', text],
  ]),
}

/** Undefined: expressions cannot see such a value. `known`: each schema is looked at once. */
export function declaredSize(
  schema: JsonSchema,
  isResource: boolean,
  known: Map<JsonSchema, DeclaredSize | undefined>,
): DeclaredSize | undefined {
  if (known.has(schema)) return known.get(schema)
  const size = sizeOf(schema, isResource || isEmbedded(schema), known)
  known.set(schema, size)
  return size
}

const nonNegative = (value: number) => Math.max(0, value)

function sizeOf(
  schema: JsonSchema,
  isResource: boolean,
  known: Map<JsonSchema, DeclaredSize | undefined>,
): DeclaredSize | undefined {
  const { type = '', maxLength, maxItems, maxProperties } = schema
  if (isIntOrString(schema)) {
    return { most: maxLength === undefined ? longest : nonNegative(maxLength) * 4, leastBytes: 1 }
  }
  if (type === 'string') return textSize(schema)
  const inner = type === 'array' ? itemsOf(schema) : type === 'object' ? valuesOf(schema) : undefined
  if (inner) {
    const its = declaredSize(inner, false, known)
    if (!its) return undefined
    const limit = type === 'array' ? maxItems : maxProperties
    const fit = Math.floor(longest / (its.leastBytes + (type === 'array' ? 1 : 6)))
    return { most: limit === undefined ? fit : nonNegative(limit), leastBytes: 2, inner: its, isMap: type === 'object' }
  }
  return type === 'object' ? objectSize(schema, isResource, known) : simple.get(type)
}

function textSize({ format, maxLength, enum: allowed }: JsonSchema): DeclaredSize {
  if (format === 'duration') return { most: 32, leastBytes: 3 }
  if (format === 'date') return { most: 12, leastBytes: 12 }
  if (format === 'date-time') return { most: 32, leastBytes: 21 }
  if (maxLength !== undefined) return { most: nonNegative(maxLength) * (format === 'byte' ? 1 : 4), leastBytes: 2 }
  if (format === 'byte' || !allowed?.length) return text
  return {
    most: Math.max(0, ...allowed.map((one) => (typeof one === 'string' ? Buffer.byteLength(one) : 0))),
    leastBytes: 2,
  }
}

function objectSize(
  { properties = {}, required = [] }: JsonSchema,
  isResource: boolean,
  known: Map<JsonSchema, DeclaredSize | undefined>,
): DeclaredSize {
  const fields = new Map<string, DeclaredSize>()
  let leastBytes = 2
  for (const [name, property] of Object.entries(properties)) {
    const size = declaredSize(property, false, known)
    if (!size) continue
    const written = writtenName(name)
    if (written !== undefined) fields.set(written, size)
    if (required.includes(name) && property.default === undefined) {
      leastBytes += Buffer.byteLength(name) + size.leastBytes + 4
    }
  }
  if (isResource) {
    for (const name of ['kind', 'apiVersion']) if (!fields.has(name)) fields.set(name, text)
    if (!fields.get('metadata')?.fields?.has('name')) fields.set('metadata', metadata)
  }
  return { most: 0, leastBytes, fields }
}

/** `path`: a variable, then fields, `@items` and the like. */
export function sizeAt(root: DeclaredSize, path: readonly string[]): readonly [number, number] | undefined {
  let one: DeclaredSize | undefined = root
  for (const name of path.slice(1)) {
    if (name === '@items' || name === '@values') one = one.inner
    else if (name === '@keys') one = one.isMap ? { most: 0, leastBytes: 2 } : undefined
    else one = one.fields?.get(name)
    if (!one) return undefined
  }
  return [0, one.most]
}
