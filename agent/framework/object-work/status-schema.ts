/**
 * Building blocks for the status of Skein's CRDs. They state only types and keep unknown fields, because a node of a later
 * release may write new fields or phases before the leader has updated the CRD.
 */
import { isObject } from '../../../api/object/json-value.ts'
import type { JSONSchemaProps as Schema } from '../../../api/schema/generated/types/apiextensions-v1.ts'

export const text: Schema = { type: 'string' }
export const integer: Schema = { type: 'integer' }
export const flag: Schema = { type: 'boolean' }
export const listOf = (items: Schema): Schema => ({ type: 'array', items })
export const mapOf = (values: Schema): Schema => ({ type: 'object', additionalProperties: values })

/** The compiler checks that each field of `T` has a schema. */
export function fieldsOf<T>(properties: Record<keyof T, Schema>): Schema {
  return { type: 'object', properties, 'x-kubernetes-preserve-unknown-fields': true }
}

export const conditions: Schema = listOf(
  fieldsOf({ type: text, status: text, reason: text, message: text, lastTransitionTime: text }),
)

function hasTypes(value: unknown, { type, items, properties = {}, additionalProperties }: Schema): boolean {
  if (type === 'array') return Array.isArray(value) && value.every((item) => hasTypes(item, items as Schema))
  if (type === 'integer') return Number.isInteger(value)
  if (type !== 'object') return typeof value === type
  if (!isObject(value)) return false
  if (additionalProperties) return Object.values(value).every((one) => hasTypes(one, additionalProperties as Schema))
  return Object.entries(properties).every(
    ([name, schema]) => value[name] === undefined || hasTypes(value[name], schema),
  )
}

/** Earlier releases stored any status. One with wrong types reads as absent, so that its controller replaces it. */
export function withTypedStatus<T extends { status?: unknown }>(object: T, schema: Schema): T {
  return object.status === undefined || hasTypes(object.status, schema) ? object : { ...object, status: undefined }
}
