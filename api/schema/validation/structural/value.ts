/**
 * Whether a value is as its schema says. Upstream: pkg/validation/validate of k8s.io/kube-openapi, whose reading of
 * schemas is kept also where others read them otherwise, and kubeOpenAPIResultToFieldErrors.
 */
import { getKey, isEqualJson, isObject, type JsonObject } from '../../../object/json-value.ts'
import { LongNumber } from '../../../object/long-number.ts'
import { compilePattern } from '../../cel/pattern.ts'
import type { FieldErrors } from '../rule/field-error.ts'
import { stringFormat } from '../rule/string-format.ts'
import { numberErrors } from './number.ts'
import { isIntOrString, itemsOf, type JsonSchema, propertyOf, valuesOf } from './schema.ts'
import { invalid, type SchemaError } from './schema-error.ts'

/** What is wrong, and how much was right: of several schemas that might have fitted, the nearest is told of. */
interface Result {
  faults: SchemaError[]
  matches: number
}

/** Upstream holds the defaults of a definition to all but x-kubernetes-int-or-string. */
type Purpose = 'object' | 'default'

interface ValueOptions {
  purpose?: Purpose
  /** What stood here before: parts that are as they were may stay wrong. */
  current?: unknown
}

export function validateValue(
  value: unknown,
  schema: JsonSchema,
  path: string,
  errors: FieldErrors,
  { purpose = 'object', current }: ValueOptions = {},
): void {
  if (isRight(value, schema, purpose)) return
  for (const { at, report } of check(value, schema, '', purpose, current).faults) {
    // Upstream has no name for a whole object.
    report(errors, at === '' || path === '' ? path + at || '<nil>' : `${path}.${at}`)
  }
}

/** The name under which upstream speaks of a value: the root has none. */
const inBody = (at: string, text: string) => `${at} in body ${text}`

function check(value: unknown, schema: JsonSchema, at: string, purpose: Purpose, current: unknown): Result {
  const faults: SchemaError[] = []
  const wrongType = typeFault(value, schema, at, purpose)
  if (wrongType) faults.push(wrongType)
  const result = { faults, matches: wrongType ? 1 : 2 }
  if (value !== null) {
    checkJunctors(value, schema, at, purpose, current, result)
    if (typeof value === 'string') faults.push(...textFaults(value, schema, at))
    else if (typeof value === 'number' || value instanceof LongNumber) {
      faults.push(...numberErrors(Number(value), schema, at))
    } else if (Array.isArray(value)) checkItems(value, schema, at, purpose, current, result)
    else if (isObject(value)) checkFields(value, schema, at, purpose, current, result)
  }
  const { enum: allowed } = schema
  if (allowed?.length && !allowed.some((one) => isEqualJson(one, value))) {
    const texts = allowed.map((one) => (typeof one === 'string' ? one : JSON.stringify(one)))
    faults.push({ at, report: (errors, path) => errors.notSupported(path, value, texts) })
  } else result.matches++
  if (faults.length > 0 && current !== undefined && isEqualJson(value, current)) faults.length = 0
  return result
}

function typeOf(value: unknown): string {
  if (value === null) return 'null'
  if (Array.isArray(value)) return 'array'
  if (value instanceof LongNumber) return 'integer'
  if (typeof value === 'number') return Number.isInteger(value) ? 'integer' : 'number'
  return typeof value
}

function typeFault(value: unknown, schema: JsonSchema, at: string, purpose: Purpose): SchemaError | undefined {
  const { format = '', nullable = false } = schema
  const type = isIntOrString(schema) && purpose === 'object' ? 'integer,string' : (schema.type ?? '')
  const actual = typeOf(value)
  if (type === '' || (type === 'integer,string' && (actual === 'integer' || actual === 'string'))) return undefined
  if (actual === type || (type === 'number' && actual === 'integer')) return undefined
  if (value === null && nullable) return undefined
  // A format stands for the type of texts and lists.
  const isNumeric = type === 'number' || type === 'integer'
  if (format !== '' && !isNumeric && (actual === 'string' || actual === 'array')) return undefined
  const detail = inBody(at, `must be of type ${type}: ${JSON.stringify(actual)}`)
  return { at, report: (errors, path) => errors.typeInvalid(path, actual, detail) }
}

function textFaults(value: string, schema: JsonSchema, at: string): SchemaError[] {
  const { maxLength, minLength, pattern, format } = schema
  const faults: SchemaError[] = []
  const hasFormat = format ? stringFormat(format) : undefined
  if (hasFormat && !hasFormat(value)) {
    const detail = inBody(at, `must be of type ${format}: ${JSON.stringify(value)}`)
    faults.push({ at, report: (errors, path) => errors.typeInvalid(path, value, detail) })
  }
  // Characters, where half a million are counted only if there may be too many or too few of them.
  const isLong = maxLength !== undefined && value.length > maxLength && [...value].length > maxLength
  if (isLong) faults.push({ at, report: (errors, path) => errors.tooLong(path, maxLength) })
  else if (minLength !== undefined && (value.length < minLength || [...value].length < minLength)) {
    faults.push(invalid(at, value, inBody(at, `should be at least ${minLength} chars long`)))
  } else if (pattern) {
    const compiled = compilePattern(pattern)
    const detail = inBody(at, `should match '${pattern}'`)
    if (typeof compiled === 'string' || !compiled.test(value)) faults.push(invalid(at, value, detail))
  }
  return faults
}

function checkItems(
  value: unknown[],
  schema: JsonSchema,
  at: string,
  purpose: Purpose,
  current: unknown,
  result: Result,
): void {
  const { minItems, maxItems } = schema
  const items = itemsOf(schema)
  const before = Array.isArray(current) ? itemsByKey(current, schema) : undefined
  for (const [i, item] of items ? value.entries() : []) {
    const same = before?.get(keyOf(item, schema))
    merge(result, check(item, items!, `${at}[${i}]`, purpose, same))
  }
  if (minItems !== undefined && value.length < minItems) {
    result.faults.push(invalid(at, value.length, inBody(at, `should have at least ${minItems} items`)))
  }
  if (maxItems !== undefined && value.length > maxItems) {
    result.faults.push({ at, report: (errors, path) => errors.tooMany(path, value.length, maxItems) })
  }
}

/** Which item was which can be told where they have keys. */
function itemsByKey(items: unknown[], schema: JsonSchema): Map<string, unknown> | undefined {
  if (schema['x-kubernetes-list-type'] !== 'map') return undefined
  return new Map(items.map((item) => [keyOf(item, schema), item]))
}

function keyOf(item: unknown, schema: JsonSchema): string {
  const keys = schema['x-kubernetes-list-map-keys'] ?? []
  return JSON.stringify(keys.map((key) => (isObject(item) ? (getKey(item, key) ?? null) : null)))
}

const saysType = new Set(['type', 'nullable', 'default', 'description'])
const onlyTyped = new WeakMap<JsonSchema, boolean>()

/** Most values are texts, numbers and truths of which nothing but their type is said. */
function isPlainlyRight(value: unknown, schema: JsonSchema | undefined): boolean {
  if (typeof value === 'object' || !schema || typeof value !== (schema.type === 'integer' ? 'number' : schema.type)) {
    return false
  }
  let isOnlyTyped = onlyTyped.get(schema)
  if (isOnlyTyped === undefined) {
    isOnlyTyped = Object.keys(schema).every((name) => saysType.has(name))
    onlyTyped.set(schema, isOnlyTyped)
  }
  return isOnlyTyped && (schema.type !== 'integer' || Number.isInteger(value))
}

const saysNoMore = new Set([
  ...saysType,
  'properties',
  'required',
  'items',
  'additionalProperties',
  'x-kubernetes-validations',
  'x-kubernetes-map-type',
  'x-kubernetes-list-type',
  'x-kubernetes-list-map-keys',
  'x-kubernetes-preserve-unknown-fields',
])
const plain = new WeakMap<JsonSchema, boolean>()

function isPlain(schema: JsonSchema): boolean {
  let is = plain.get(schema)
  if (is === undefined) {
    is = Object.keys(schema).every((name) => saysNoMore.has(name))
    plain.set(schema, is)
  }
  return is
}

/** Most objects are right, and then nothing has to be noted of them. False: it has to be looked at closely. */
function isRight(value: unknown, schema: JsonSchema, purpose: Purpose): boolean {
  if (isPlainlyRight(value, schema)) return true
  const isList = Array.isArray(value)
  if (!isPlain(schema) || !(isList || isObject(value))) {
    return check(value, schema, '', purpose, undefined).faults.length === 0
  }
  if (schema.type && schema.type !== (isList ? 'array' : 'object')) return false
  if (isList) {
    const items = itemsOf(schema)
    return !items || value.every((item) => isRight(item, items, purpose))
  }
  const { required, additionalProperties } = schema
  const values = valuesOf(schema)
  for (const name of Object.keys(value)) {
    const inner = propertyOf(schema, name) ?? values
    if (inner ? !isRight(value[name], inner, purpose) : additionalProperties === false) return false
  }
  return !required || required.every((name) => Object.hasOwn(value, name))
}

function checkFields(
  value: JsonObject,
  schema: JsonSchema,
  at: string,
  purpose: Purpose,
  current: unknown,
  result: Result,
): void {
  const { minProperties, maxProperties, required = [], additionalProperties } = schema
  const names = Object.keys(value)
  if (minProperties !== undefined && names.length < minProperties) {
    result.faults.push(invalid(at, names.length, inBody(at, `should have at least ${minProperties} properties`)))
  }
  if (maxProperties !== undefined && names.length > maxProperties) {
    result.faults.push({ at, report: (errors, path) => errors.tooMany(path, names.length, maxProperties) })
  }
  const values = valuesOf(schema)
  const before = isObject(current) && schema['x-kubernetes-map-type'] !== 'atomic' ? current : {}
  for (const name of names) {
    const property = propertyOf(schema, name)
    if (isPlainlyRight(value[name], property ?? values)) {
      result.matches += 3
      continue
    }
    const inner = at === '' ? name : `${at}.${name}`
    if (property ?? values)
      merge(result, check(value[name], (property ?? values)!, inner, purpose, getKey(before, name)))
    else if (additionalProperties === false) {
      result.faults.push(invalid(at, name, `${at}.${name} in body is a forbidden property`))
    }
  }
  for (const name of required) {
    if (Object.hasOwn(value, name)) continue
    result.faults.push({ at: at === '' ? name : `${at}.${name}`, report: (errors, path) => errors.required(path) })
  }
}

function merge(result: Result, inner: Result): void {
  // Not by spreading: there may be more than a call takes.
  for (const fault of inner.faults) result.faults.push(fault)
  result.matches += inner.matches
}

/** anyOf, oneOf, allOf and not. */
function checkJunctors(
  value: unknown,
  schema: JsonSchema,
  at: string,
  purpose: Purpose,
  current: unknown,
  result: Result,
): void {
  const { anyOf = [], oneOf = [], allOf = [], not } = schema
  const fail = (detail: string) => result.faults.push(invalid('', '', `${JSON.stringify(at)} must ${detail}`))
  if (anyOf.length > 0) {
    const nearest = nearestOf(anyOf.map((inner) => check(value, inner, at, purpose, current)))
    if (nearest.faults.length > 0) fail('validate at least one schema (anyOf)')
    merge(result, nearest)
  }
  if (oneOf.length > 0) {
    const results = oneOf.map((inner) => check(value, inner, at, purpose, current))
    const right = results.filter(({ faults }) => faults.length === 0).length
    const found = right === 0 ? 'Found none valid' : `Found ${right} valid alternatives`
    if (right !== 1) fail(`validate one and only one schema (oneOf). ${found}`)
    merge(result, nearestOf(results))
  }
  if (allOf.length > 0) {
    const results = allOf.map((inner) => check(value, inner, at, purpose, current))
    const right = results.filter(({ faults }) => faults.length === 0).length
    for (const inner of results) merge(result, inner)
    if (right < results.length) fail(`validate all the schemas (allOf)${right === 0 ? '. None validated' : ''}`)
  }
  if (not && check(value, not, at, purpose, current).faults.length === 0) fail('not validate the schema (not)')
}

/** One without faults, else the first of those that fit best. */
function nearestOf(results: Result[]): Result {
  const right = results.find(({ faults }) => faults.length === 0)
  return right ?? results.reduce((best, one) => (one.matches > best.matches ? one : best))
}
