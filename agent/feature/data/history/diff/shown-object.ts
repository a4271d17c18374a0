import { hostClaimsAnnotation } from '../../../../../api/object/host-claims.ts'
import { isEqualJson, isObject, type JsonObject } from '../../../../../api/object/json-value.ts'
import type { ApiObject } from '../../../../../api/object/object.ts'
import { resourcePrefix } from '../../../../../api/resource/cache/key.ts'
import { claimsAnnotation as portClaimsAnnotation } from '../../../../../api/schema/service/port-claims.ts'
import { nameOf, parsedObject } from '../model/stored-object.ts'
import type { ObjectDiff } from '../shared/kinds.ts'
import { fieldDiff } from './field-diff.ts'

export interface Showing {
  /** Show the values of Secrets. */
  secrets: boolean
  /** Show the object's status. */
  status: boolean
}

const secretsPrefix = resourcePrefix({ group: '', resource: 'secrets' })
export const appliedAnnotation = 'kubectl.kubernetes.io/last-applied-configuration'

/** Returns undefined if nothing visible differs or the key is not an object's. An undefined value is no longer kept. */
export function objectDiff(
  key: string,
  before: Uint8Array | null | undefined,
  after: Uint8Array | null | undefined,
  showing: Showing,
): ObjectDiff | undefined {
  if (nameOf(key) === undefined) return undefined
  if (before !== undefined && after !== undefined)
    return parsedDiff(key, parsedObject(before), parsedObject(after), showing)
  return bareDiff(key, before, after, 'its earlier state is no longer kept')
}

/** A diff without lines, with a note that says why. */
export function bareDiff(key: string, before: unknown, after: unknown, note: string): ObjectDiff {
  const change = before === null ? 'created' : after === null ? 'deleted' : 'changed'
  return { ...nameOf(key)!, change, lines: [], note }
}

/** Like `objectDiff` for parsed objects, which it modifies. Here undefined means absent. */
export function parsedDiff(
  key: string,
  before: ApiObject | undefined,
  after: ApiObject | undefined,
  showing: Showing,
): ObjectDiff | undefined {
  const change = before === undefined ? 'created' : after === undefined ? 'deleted' : 'changed'
  const [was, is] = [shown(before, showing), shown(after, showing)]
  if (key.startsWith(secretsPrefix) && !showing.secrets) hideValues(was, is)
  const lines = fieldDiff(was, is)
  if (lines.length === 0) return undefined
  return { ...nameOf(key)!, change, lines }
}

/** Removes fields that only repeat others, such as managedFields, generation and the last applied configuration. */
function shown(object: JsonObject | undefined, { status }: Showing): JsonObject | undefined {
  if (object === undefined) return undefined
  if (!status) delete object.status
  const { metadata } = object
  if (!isObject(metadata)) return object
  delete metadata.managedFields
  delete metadata.generation
  if (isObject(metadata.annotations)) {
    delete metadata.annotations[appliedAnnotation]
    delete metadata.annotations[hostClaimsAnnotation]
    delete metadata.annotations[portClaimsAnnotation]
    if (Object.keys(metadata.annotations).length === 0) delete metadata.annotations
  }
  return object
}

/** The object as it is written to an export. */
export function exportedObject(key: string, object: ApiObject, secrets: boolean): JsonObject {
  const plain = shown(object, { secrets, status: false })!
  if (key.startsWith(secretsPrefix) && !secrets) hideValues(plain, undefined)
  return plain
}

/** Hides a Secret's values, and shows only whether each one changed. */
function hideValues(was: JsonObject | undefined, is: JsonObject | undefined): void {
  for (const field of ['data', 'stringData']) {
    const old = was?.[field]
    const now = is?.[field]
    const before = isObject(old) ? { ...old } : {}
    if (isObject(old)) for (const name of Object.keys(old)) old[name] = '(hidden)'
    if (!isObject(now)) continue
    for (const name of Object.keys(now)) {
      const isOther = Object.hasOwn(before, name) && !isEqualJson(before[name], now[name])
      now[name] = isOther ? '(hidden, another one)' : '(hidden)'
    }
  }
}
