/** What the mutations of a policy make of an object. Upstream: plugin/policy/mutating/patch of k8s.io/apiserver/pkg/admission. */

import { isObject, type JsonObject } from '../../object/json-value.ts'
import { mergeFields } from '../../patch/field-merge.ts'
import { type FieldType, typeOfSchema } from '../../patch/field-type.ts'
import { actualType, checkLists, typeOfKey } from '../../patch/field-walk.ts'
import { jsonPatch } from '../../patch/json-patch.ts'
import { PatchError, PatchTestError } from '../../patch/patch-error.ts'
import { toText } from '../../schema/cel/value/convert.ts'
import { CelError, CelMap, List, Uint, type Value } from '../../schema/cel/value/value.ts'
import { type GroupVersionKind, schemaOfKind } from '../../schema/schema.ts'

/** As protobuf writes values in JSON. */
export function toJson(value: Value): unknown {
  if (value === null || typeof value === 'string' || typeof value === 'boolean' || typeof value === 'number')
    return value
  if (typeof value === 'bigint' || value instanceof Uint) {
    const whole = typeof value === 'bigint' ? value : value.value
    return Number.isSafeInteger(Number(whole)) ? Number(whole) : String(whole)
  }
  if (value instanceof Uint8Array) return Buffer.from(value).toString('base64')
  if (value instanceof List) return Array.from(value, toJson)
  if (value instanceof CelMap) {
    return Object.fromEntries(Array.from(value.keys(), (key) => [String(toText(key)), toJson(value.get(key)!)]))
  }
  const text = toText(value)
  if (text instanceof CelError) throw new PatchError('Invalid', text.message)
  return text
}

/** `Object.spec{}` stands in the field `spec`. Throws PatchError. */
function checkNames(value: Value, path: string): void {
  if (value instanceof CelMap && value.type !== 'map') {
    if (value.type !== path) {
      const names = `unexpected type name ${JSON.stringify(value.type)}, expected ${JSON.stringify(path)}`
      throw new PatchError('Invalid', `type mismatch: ${names}, which matches field name path from root Object type`)
    }
    for (const key of value.keys()) checkNames(value.get(key)!, `${path}.${key as string}`)
  } else if (value instanceof CelMap) for (const key of value.keys()) checkNames(value.get(key)!, path)
  else if (value instanceof List) for (const item of value) checkNames(item, path)
}

/** Lists and maps that are owned as a whole: what the configuration does not name of them would be gone. */
function wholesIn(value: unknown, declared: FieldType, path: string): string[] {
  const type = actualType(declared, value)
  if (type.kind === 'leaf') return typeof value === 'object' && value !== null ? [path] : []
  if (type.kind === 'object' && isObject(value)) {
    return Object.entries(value).flatMap(([key, field]) => wholesIn(field, typeOfKey(type, key), `${path}.${key}`))
  }
  if (type.kind !== 'keyed' || !Array.isArray(value)) return []
  return value.flatMap((item, index) => wholesIn(item, type.element, `${path}[${index}]`))
}

/** Throws PatchError. */
export function withApplyConfiguration(object: JsonObject, made: Value, kind: GroupVersionKind): JsonObject {
  checkNames(made, 'Object')
  const configuration = toJson(made) as JsonObject
  const schema = schemaOfKind(kind)
  if (!schema) throw new PatchError('Invalid', `there is no kind ${kind.kind} to apply`)
  const type = typeOfSchema(schema)
  const wholes = wholesIn(configuration, type, '')
  if (wholes.length > 0) {
    const where = wholes.join(', ')
    throw new PatchError(
      'Invalid',
      `error applying patch: invalid ApplyConfiguration: may not mutate atomic arrays, maps or structs: ${where}`,
    )
  }
  checkLists(configuration, type)
  return mergeFields(object, configuration, type) as JsonObject
}

/** Throws PatchError. A test that fails leaves the object as it is. */
export function withOperations(object: JsonObject, made: Value): JsonObject {
  // Older releases stored policies without looking at their types.
  if (!(made instanceof List)) throw new PatchError('Invalid', 'must evaluate to a list of JSONPatch')
  for (const one of made) {
    const value = one instanceof CelMap ? one.get('value') : undefined
    if (value instanceof CelMap && value.type !== 'map') checkNames(value, value.type)
  }
  const operations = toJson(made) as JsonObject[]
  try {
    return jsonPatch(object, operations)
  } catch (error) {
    if (error instanceof PatchTestError) return object
    throw error
  }
}
