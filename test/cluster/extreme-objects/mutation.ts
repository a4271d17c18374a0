/** Changes a valid object until it is near a limit or has a wrong type. Pure. */
import { isObject } from '../../../api/object/json-value.ts'
import type { JSONSchemaProps as Schema } from '../../../api/schema/generated/types/apiextensions-v1.ts'
import type { Random } from '../../random/random.ts'

/** Leaves room for metadata within the store's 1.5 MB. */
const maxBytes = 1_300_000
/** The limits that Skein and the kinds' projects use. */
const counts = [16, 32, 64, 100, 256, 1000, 4096, 20_000]
const lengths = [63, 253, 1024, 4096, 60_000, 250_000]
const wrongValues: unknown[] = [
  null,
  'text',
  '',
  -1,
  1.5,
  2 ** 31 - 1,
  2 ** 53,
  false,
  [],
  [null],
  [[]],
  {},
  { length: 1e9 },
  { toString: 1 },
]

export const times = <T>(length: number, make: (at: number) => T): T[] => Array.from({ length }, (_, at) => make(at))

export function longText(random: Random): string {
  const unit = random.pick([
    'a',
    'a,',
    'a.',
    ' ',
    '(',
    '[',
    '$',
    '1',
    '\n',
    '{"a":',
    '- ',
    'a: b\n',
    '\u001b',
    '10.9.0.0/24,',
  ])
  return unit.repeat(random.pick(lengths) / unit.length)
}

/** Fits the types of the schema, and has about half of the optional fields. */
export function exampleOf(schema: Schema, random: Random): unknown {
  if (schema.enum) return random.pick(schema.enum)
  if (schema.type === 'array') return [exampleOf(schema.items as Schema, random)]
  if (schema.type === 'boolean') return random.chance(0.5)
  if (schema.type === 'integer') return random.pick([schema.minimum ?? 0, schema.maximum ?? 2 ** 31 - 1])
  if (schema.type !== 'object') return schema.format === 'date-time' ? '2020-01-01T00:00:00Z' : 'n0'
  const fields = Object.entries(schema.properties ?? { n0: {} }).filter(
    ([name]) => schema.required?.includes(name) || random.chance(0.5),
  )
  return Object.fromEntries(fields.map(([name, field]) => [name, exampleOf(field, random)]))
}

/** Copies differ wherever the original has the name `n0` or the address 10.9.0.1. */
function grown(value: unknown, schema: Schema | undefined, roomBytes: number, random: Random): unknown {
  if (typeof value === 'string') return (value + longText(random)).slice(0, schema?.maxLength ?? roomBytes)
  if (typeof value !== 'object' || value === null) return schema?.maximum ?? 65_535
  const item = JSON.stringify(Object.values(value)[0] ?? 'a')
  const count = Math.min(
    schema?.maxItems ?? schema?.maxProperties ?? random.pick(counts),
    roomBytes / (item.length + 16),
  )
  const items = times(count, (at) =>
    JSON.parse(item.replaceAll('n0', `n${at}`).replaceAll('10.9.0.1', `10.9.${at >> 7}.${(at % 128) + 1}`)),
  )
  if (count < 1) return value
  return Array.isArray(value) ? items : { ...Object.fromEntries(items.map((one, at) => [`n${at}`, one])), ...value }
}

type Place = { parent: Record<string, unknown>; key: string; schema?: Schema }

/** Inner places come first. */
function placesIn(parent: unknown, outer: Schema | undefined): Place[] {
  if (typeof parent !== 'object' || parent === null) return []
  return Object.entries(parent).flatMap(([key, value]) => {
    const schema = (outer?.properties?.[key] ?? outer?.items ?? outer?.additionalProperties) as Schema | undefined
    return [...placesIn(value, schema), { parent: parent as Place['parent'], key, schema }]
  })
}

/** Grows several lists at once, because their product is what an object expands to. */
export function mutated<T>(original: T, schema: Schema | undefined, random: Random): T {
  const root = structuredClone(original)
  const places = placesIn(root, schema)
  const mode = random.pick(['lists', 'lists', 'one', 'type'])
  const chosen = random.pick(places)
  for (const place of places) {
    const { parent, key } = place
    const value = parent[key]
    const isCollection = Array.isArray(value) || (isObject(value) && 'n0' in value)
    if (mode === 'lists' ? !isCollection || random.chance(0.4) : place !== chosen) continue
    if (mode !== 'type') parent[key] = grown(value, place.schema, maxBytes - JSON.stringify(root).length, random)
    else
      parent[key] = random.chance(0.1)
        ? JSON.parse(`${'{"a":'.repeat(900)}1${'}'.repeat(900)}`)
        : random.pick(wrongValues)
  }
  return root
}
