/** Upstream: pkg/registry/customresource/{validator,strategy,status_strategy}.go of k8s.io/apiextensions-apiserver. */
import { type ApiObject, valueAt } from '../object/object.ts'
import type { FieldCause } from '../object/status.ts'
import type { ScalePaths } from '../resource/definition.ts'
import type { ObjectMeta } from '../schema/generated/types/meta-v1.ts'
import { FieldErrors } from '../schema/validation/rule/field-error.ts'
import { dnsSubdomain } from '../schema/validation/rule/format.ts'
import { validateMetadata, validateMetadataUpdate } from '../schema/validation/rule/metadata.ts'
import { validateByRules } from '../schema/validation/schema-rules/rules.ts'
import { validateEmbedded } from '../schema/validation/structural/embedded.ts'
import { isEmbedded, type JsonSchema, propertyOf, someSchema } from '../schema/validation/structural/schema.ts'
import { validateValue } from '../schema/validation/structural/value.ts'
import { validateLists } from './list-type.ts'

export interface CustomRules {
  namespaced: boolean
  schema(): JsonSchema
  scale: ScalePaths | undefined
}

export function validateCustom(
  { namespaced, schema: schemaOf, scale }: CustomRules,
  object: ApiObject,
  current: ApiObject | undefined,
): FieldCause[] {
  const errors = new FieldErrors()
  const schema = schemaOf()
  const metadata = object.metadata as ObjectMeta
  if (current) validateMetadataUpdate(metadata, current.metadata as ObjectMeta, errors)
  validateMetadata(metadata, namespaced, dnsSubdomain, errors)
  validateValue(object, schema, '', errors, { current })
  if (scale) {
    validateReplicas(object, scale.specReplicas, errors)
    validateScaleStatus(object, scale, errors)
  }
  if (hasSome(schema, withEmbedded, isEmbedded)) validateEmbedded(object, schema, false, '', errors)
  validateLists(object, current, schema, errors)
  validateRules(object, current, schema, errors)
  return errors.causes
}

/** Of a write of the status alone. */
export function validateCustomStatus(
  { schema: schemaOf, scale }: CustomRules,
  object: ApiObject,
  current: ApiObject,
): FieldCause[] {
  const errors = new FieldErrors()
  const schema = schemaOf()
  const ofStatus = propertyOf(schema, 'status')
  if (object.status !== undefined && ofStatus) {
    validateValue(object.status, ofStatus, 'status', errors, { current: current.status })
  }
  if (scale) validateScaleStatus(object, scale, errors)
  validateLists(object, current, schema, errors)
  validateRules(object, current, schema, errors)
  return errors.causes
}

/** What makes rules meaningless: they see values of the types that the schema says. Upstream: hasBlockingErr. */
const blocking = new Set([
  'FieldValueNotSupported',
  'FieldValueRequired',
  'FieldValueTooLong',
  'FieldValueTooMany',
  'FieldValueTypeInvalid',
])

/** What few schemas have is looked for once in each. */
function hasSome(
  schema: JsonSchema,
  known: WeakMap<JsonSchema, boolean>,
  isSuch: (schema: JsonSchema) => boolean,
): boolean {
  let has = known.get(schema)
  if (has === undefined) {
    has = someSchema(schema, isSuch)
    known.set(schema, has)
  }
  return has
}

const withRules = new WeakMap<JsonSchema, boolean>()
const withEmbedded = new WeakMap<JsonSchema, boolean>()
const isRuled = (schema: JsonSchema) => (schema['x-kubernetes-validations']?.length ?? 0) > 0

/** The schema's own rules (x-kubernetes-validations). */
function validateRules(
  object: ApiObject,
  current: ApiObject | undefined,
  schema: JsonSchema,
  errors: FieldErrors,
): void {
  if (!hasSome(schema, withRules, isRuled)) return
  if (errors.causes.some(({ reason }) => blocking.has(reason))) {
    const why = 'some validation rules were not checked because the object was invalid'
    errors.invalid('<nil>', null, `${why}; correct the existing errors to complete validation`)
  } else for (const cause of validateByRules(schema, object, current, '')) errors.causes.push(cause)
}

const maxInt32 = 2 ** 31 - 1

function validateReplicas(object: ApiObject, names: readonly string[], errors: FieldErrors): void {
  const value = valueAt(object, names)
  const path = `.${names.join('.')}`
  if (value === undefined) return
  if (typeof value !== 'number' || !Number.isInteger(value)) {
    const type = value === null ? '<nil>' : typeof value === 'number' ? 'float64' : typeof value
    errors.invalid(path, 0, `${path} accessor error: ${String(value)} is of the type ${type}, expected int64`)
  } else if (value < 0) errors.invalid(path, value, 'should be a non-negative integer')
  else if (value > maxInt32) errors.invalid(path, value, `should be less than or equal to ${maxInt32}`)
}

function validateScaleStatus(object: ApiObject, { statusReplicas, selector }: ScalePaths, errors: FieldErrors): void {
  validateReplicas(object, statusReplicas, errors)
  const text = selector && valueAt(object, selector)
  if (text === undefined || typeof text === 'string') return
  const path = `.${selector!.join('.')}`
  const detail = `${path} accessor error: ${JSON.stringify(text)} is of the type ${typeof text}, expected string`
  errors.invalid(path, '', detail)
}
