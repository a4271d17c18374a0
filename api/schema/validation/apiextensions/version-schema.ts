/**
 * The schema of a custom resource. Upstream: validateCustomResourceDefinitionValidation and
 * ValidateCustomResourceDefinitionOpenAPISchema of k8s.io/apiextensions-apiserver.
 */
import type { CustomResourceValidation } from '../../generated/types/apiextensions-v1.ts'
import { FieldErrors } from '../rule/field-error.ts'
import { validateStructural } from '../structural/invariants.ts'
import { isEmbedded, type JsonSchema, unsupportedIn } from '../structural/schema.ts'
import { validateDefaults } from './defaults.ts'
import { validateListType, validateMapType } from './list-type.ts'
import { RuleCosts } from './rule-cost.ts'
import { type Expressions, ofItems, validateExpressions, within } from './rule-expression.ts'
import { validateRules } from './validation-rule.ts'

export function validateVersionSchema(
  { openAPIV3Schema: schema }: CustomResourceValidation,
  hasStatus: boolean,
  at: string,
  errors: FieldErrors,
): void {
  if (!schema) return
  const path = `${at}.openAPIV3Schema`
  const before = errors.causes.length
  if (hasStatus) validateRootWithStatus(schema, path, errors)
  if (schema.nullable) errors.forbidden(`${path}.nullable`, 'nullable cannot be true at the root')
  const unsupported = unsupportedIn(schema)
  const structuralCount = errors.causes.length
  if (!unsupported) {
    validateStructural(schema, path, errors)
    if (errors.causes.length === structuralCount) validateDefaults(schema, path, errors)
  }
  const isRight = unsupported === undefined && errors.causes.length === structuralCount
  const costs = new RuleCosts()
  const expressions = isRight ? { errors: new FieldErrors(), types: new Map(), costs, noOldSelf: undefined } : undefined
  validateNode(schema, { isRoot: true, isInMeta: false, noDefaults: undefined, expressions }, path, errors)
  if (expressions) costs.finish(path, expressions.errors)
  for (const cause of expressions?.errors.causes ?? []) errors.causes.push(cause)
  // Most of what is unsupported was named in its place.
  if (unsupported && errors.causes.length === before) errors.invalid(path, '', unsupported)
}

const atRoot = [
  'description',
  'type',
  'format',
  'title',
  'maximum',
  'exclusiveMaximum',
  'minimum',
  'exclusiveMinimum',
  'maxLength',
  'minLength',
  'pattern',
  'maxItems',
  'minItems',
  'uniqueItems',
  'multipleOf',
  'required',
  'items',
  'properties',
  'externalDocs',
  'example',
  'x-kubernetes-preserve-unknown-fields',
  'x-kubernetes-validations',
]

/** The status is checked by what the schema says of it alone: nothing may be said of the whole. */
function validateRootWithStatus(schema: JsonSchema, path: string, errors: FieldErrors): void {
  const isWrong = (name: keyof JsonSchema) => {
    const value = schema[name]
    return value !== undefined && value !== '' && value !== false && !atRoot.includes(name)
  }
  const others = (Object.keys(schema) as (keyof JsonSchema)[]).filter(isWrong)
  const comesFirst = others.some((name) => ['id', '$schema', '$ref'].includes(name))
  const ending = 'at the root of the schema if the status subresource is enabled'
  if (schema.type && schema.type !== 'object' && !comesFirst) {
    errors.invalid(`${path}.type`, schema.type, `only "object" is allowed as the type ${ending}`)
  } else if (others.length > 0) errors.invalid(path, schema, `only [${atRoot.join(' ')}] fields are allowed ${ending}`)
}

interface Place {
  isRoot: boolean
  /** Within kind, apiVersion or metadata of an object. */
  isInMeta: boolean
  /** Why no defaults may stand here. */
  noDefaults: string | undefined
  /** Undefined where expressions are not looked at. */
  expressions: Expressions | undefined
}

const everyObjectHas = ['apiVersion', 'kind', 'metadata']

function validateNode(schema: JsonSchema, place: Place, path: string, errors: FieldErrors): void {
  const before = errors.causes.length
  validateSupported(schema, place, path, errors)
  if (schema.uniqueItems) {
    const why = 'uniqueItems cannot be set to true since the runtime complexity becomes quadratic'
    errors.forbidden(`${path}.uniqueItems`, why)
  }
  const inner = { ...place, isRoot: false, expressions: undefined }
  validateFields(schema, place, path, errors)
  if (schema.not) validateNode(schema.not, inner, `${path}.not`, errors)
  for (const name of ['allOf', 'oneOf', 'anyOf'] as const) {
    for (const [i, one] of (schema[name] ?? []).entries()) validateNode(one, inner, `${path}.${name}[${i}]`, errors)
  }
  for (const name of ['definitions', 'dependencies'] as const) {
    for (const [key, one] of Object.entries(schema[name] ?? {})) {
      if (!Array.isArray(one)) validateNode(one, inner, `${path}.${name}[${key}]`, errors)
    }
  }
  const { items } = schema
  if (Array.isArray(items)) {
    for (const [i, one] of items.entries()) validateNode(one, inner, `${path}.items[${i}]`, errors)
  } else if (items) {
    const expressions = place.expressions && ofItems(schema, place.expressions, path)
    validateNode(items, { ...inner, expressions }, `${path}.items`, errors)
  }
  if (schema['x-kubernetes-preserve-unknown-fields'] === false) {
    errors.invalid(`${path}.x-kubernetes-preserve-unknown-fields`, false, 'must be true or undefined')
  }
  validateMapType(schema, path, errors)
  validateListType(schema, path, errors)
  validateRules(schema, path, errors)
  // People mend the schema first: what is wrong with expressions may go with it.
  if (place.expressions && errors.causes.length === before) {
    validateExpressions(schema, place.isRoot, place.expressions, path)
  }
}

function validateFields(schema: JsonSchema, place: Place, path: string, errors: FieldErrors): void {
  const { properties = {}, additionalProperties } = schema
  const names = Object.keys(properties)
  const inner = { ...place, isRoot: false, expressions: place.expressions && within(schema, place.expressions) }
  if (names.length > 0 && additionalProperties !== undefined && additionalProperties !== true) {
    errors.forbidden(`${path}.additionalProperties`, 'additionalProperties and properties are mutual exclusive')
  }
  if (typeof additionalProperties === 'object') {
    const noDefaults = place.isInMeta ? 'inside additionalProperties applying to object metadata' : place.noDefaults
    validateNode(additionalProperties, { ...inner, noDefaults }, `${path}.additionalProperties`, errors)
  }
  for (const name of names) {
    const isMeta = (place.isRoot || isEmbedded(schema)) && everyObjectHas.includes(name)
    const noDefaults = isMeta && place.isRoot ? `in top-level ${name}` : place.noDefaults
    const there = { ...inner, isInMeta: place.isInMeta || isMeta, noDefaults }
    validateNode(properties[name]!, there, `${path}.properties[${name}]`, errors)
  }
}

const types = ['array', 'boolean', 'integer', 'number', 'object', 'string']
const unsupportedParts = ['additionalItems', 'patternProperties', 'definitions', 'dependencies', '$ref'] as const

function validateSupported(schema: JsonSchema, place: Place, path: string, errors: FieldErrors): void {
  const { type } = schema
  if (type && !types.includes(type)) errors.notSupported(`${path}.type`, type, types)
  if (schema.default !== undefined && place.noDefaults) {
    errors.forbidden(`${path}.default`, `must not be set ${place.noDefaults}`)
  }
  if (schema.id) errors.forbidden(`${path}.id`, 'id is not supported')
  for (const name of unsupportedParts) {
    const value = schema[name]
    const isEmpty = (name === 'patternProperties' || name === 'definitions') && Object.keys(value ?? {}).length === 0
    if (value !== undefined && !isEmpty) errors.forbidden(`${path}.${name}`, `${name} is not supported`)
  }
  if (type === 'null') errors.forbidden(`${path}.type`, 'type cannot be set to null, use nullable as an alternative')
  if (Array.isArray(schema.items) && schema.items.length > 0) {
    errors.forbidden(`${path}.items`, 'items must be a schema object and not an array')
  }
  if (place.isInMeta && isEmbedded(schema)) {
    errors.forbidden(`${path}.x-kubernetes-embedded-resource`, 'must not be used inside of resource meta')
  }
}
