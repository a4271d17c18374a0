import { isObject } from '../../../../../api/object/json-value.ts'

export interface Schema {
  $ref?: string
  allOf?: Schema[]
  type?: string
  description?: string
  enum?: unknown[]
  required?: string[]
  properties?: Record<string, Schema>
  additionalProperties?: Schema | boolean
  items?: Schema
  'x-kubernetes-preserve-unknown-fields'?: boolean
  'x-kubernetes-embedded-resource'?: boolean
  'x-kubernetes-group-version-kind'?: { group: string; version: string; kind: string }[]
}

/** `expected` absent: there is no such field. */
export interface SchemaViolation {
  field: string
  expected?: string
}

/** What the server's OpenAPI document says of one kind. It advises; the server's dry run decides. Pure. */
export class KindSchema {
  readonly #root: Schema | undefined

  constructor(
    private readonly schemas: Record<string, Schema>,
    { group, kind }: { group: string; kind: string },
  ) {
    this.#root = Object.values(schemas).find((schema) =>
      schema['x-kubernetes-group-version-kind']?.some((own) => own.group === group && own.kind === kind),
    )
  }

  /** The schema of a field. `keys` contains no list indexes. */
  at(keys: readonly string[]): Schema | undefined {
    return keys.reduce((schema, key) => schema && this.#field(this.entryOf(schema), key), this.#root)
  }

  /** The item schema of a list, or else the schema itself. */
  entryOf(schema: Schema): Schema {
    return schema.items ? this.#resolved(schema.items) : schema
  }

  misfits(value: unknown, schema = this.#root, field = ''): SchemaViolation[] {
    if (!schema || value === null) return []
    const wanted = schema.type === 'integer' ? 'number' : schema.type
    const found = Array.isArray(value) ? 'array' : value instanceof Number ? 'number' : typeof value
    if (wanted && wanted !== found) return [{ field, expected: schema.type }]
    if (Array.isArray(value) && schema.items) {
      return value.flatMap((entry, index) => this.misfits(entry, this.entryOf(schema), `${field}[${index}]`))
    }
    if (!isObject(value)) return []
    const isOpen = schema['x-kubernetes-preserve-unknown-fields'] || schema['x-kubernetes-embedded-resource']
    return Object.entries(value).flatMap(([key, inner]) => {
      const [known, path] = [this.#field(schema, key), field === '' ? key : `${field}.${key}`]
      if (known) return this.misfits(inner, known, path)
      return schema.properties && !isOpen ? [{ field: path }] : []
    })
  }

  #field({ properties = {}, additionalProperties: others }: Schema, key: string): Schema | undefined {
    if (Object.hasOwn(properties, key)) return this.#resolved(properties[key]!)
    return others ? this.#resolved(others === true ? {} : others) : undefined
  }

  #resolved(schema: Schema): Schema {
    const reference = schema.$ref ?? schema.allOf?.[0]?.$ref
    return reference ? { ...this.schemas[reference.split('/').at(-1)!], ...schema } : schema
  }
}
