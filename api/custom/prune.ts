import { isObject, type JsonObject, setKey } from '../object/json-value.ts'
import { ConformError, conform, countKeys, maxUnknownFields } from '../schema/conform.ts'
import { type Conformed, schemaOf } from '../schema/schema.ts'
import {
  isEmbedded,
  isPreserving,
  itemsOf,
  type JsonSchema,
  propertyOf,
  valuesOf,
} from '../schema/validation/structural/schema.ts'

const metadataSchema = schemaOf('meta-v1', 'ObjectMeta')!

/**
 * Prunes unknown fields and disallowed nulls from a custom object, and coerces its metadata, including that of embedded
 * objects. Makes one pass and does not change the input. `isSparse` marks an apply configuration, whose nulls are kept.
 * Upstream: unstructuredSchemaCoercer of k8s.io/apiextensions-apiserver/pkg/apiserver.
 */
export function conformCustom(value: JsonObject, schema: JsonSchema, isSparse: boolean): Conformed {
  const walk = new Walk(isSparse)
  const object = walk.fields(value, schema, true, false, '')
  const { ofRoot, ofOthers } = walk.unknownMetadata
  const unknownFields = [...ofRoot, ...walk.unknownFields.sort(), ...ofOthers.sort()].slice(0, maxUnknownFields)
  return { object, unknownFields, keyCount: walk.keyCount }
}

class Walk {
  keyCount = 0
  readonly unknownFields: string[] = []
  readonly unknownMetadata: { ofRoot: string[]; ofOthers: string[] } = { ofRoot: [], ofOthers: [] }

  constructor(private readonly isSparse: boolean) {}

  /** `isKept`: the enclosing list preserves unknown fields, so this value does too. */
  private value(value: unknown, schema: JsonSchema | undefined, isKept: boolean, path: string): unknown {
    if (typeof value !== 'object' || value === null) return value
    if (isObject(value)) return this.fields(value, schema, schema !== undefined && isEmbedded(schema), isKept, path)
    if (!Array.isArray(value)) return value
    const keepsAll = isKept || (schema !== undefined && isPreserving(schema))
    const items = schema && itemsOf(schema)
    if (keepsAll && !items) return this.raw(value)
    return value.map((item, index) => this.value(item, items, keepsAll, `${path}[${index}]`))
  }

  fields(
    value: JsonObject,
    schema: JsonSchema | undefined,
    isResource: boolean,
    isKept: boolean,
    path: string,
  ): JsonObject {
    const keepsAll = isKept || (schema !== undefined && isPreserving(schema))
    const output: JsonObject = {}
    for (const name of Object.keys(value)) {
      this.keyCount++
      const inner = value[name]
      if (isResource && this.ofEveryObject(name, inner, output, path)) continue
      const property = schema && propertyOf(schema, name)
      const isListed = property !== undefined || schema?.additionalProperties !== undefined
      if (!isListed && !keepsAll) {
        this.keyCount += countKeys(inner)
        if (this.unknownFields.length < maxUnknownFields) this.unknownFields.push(below(path, name))
        continue
      }
      const own = property ?? (schema && valuesOf(schema))
      const isNothing = inner === null && own !== undefined && !own.nullable && own.default === undefined
      if (isNothing && !this.isSparse) continue
      const isPlain = typeof inner !== 'object'
      if (isPlain || !isListed) setKey(output, name, isPlain ? inner : this.raw(inner))
      else setKey(output, name, this.value(inner, own, false, below(path, name)))
    }
    return output
  }

  private raw(value: unknown): unknown {
    this.keyCount += countKeys(value)
    return value
  }

  /** True when the field is one that every object has. */
  private ofEveryObject(name: string, value: unknown, output: JsonObject, path: string): boolean {
    if (name === 'apiVersion' || name === 'kind') {
      if (typeof value !== 'string') throw new ConformError(`${below(path, name)}: must be a string`)
      output[name] = value
      return true
    }
    if (name !== 'metadata') return false
    if (value === null || value === undefined) return true
    const { object, unknownFields, keyCount } = conform(value, metadataSchema, this.isSparse ? 'sparse' : 'full')
    this.keyCount += keyCount
    const told = path === '' ? this.unknownMetadata.ofRoot : this.unknownMetadata.ofOthers
    for (const unknown of unknownFields) told.push(`${below(path, name)}.${unknown}`)
    output.metadata = object
    return true
  }
}

const below = (path: string, name: string) => (path === '' ? name : `${path}.${name}`)
