import { getKey, isEqualJson, isObject, type JsonObject, setKey } from '../../../../../../api/object/json-value.ts'
import type { FieldType } from '../../../../../../api/patch/field-type.ts'

/** A value before a change, after it, and now; undefined where it is absent. */
export interface Versions<T = unknown> {
  before: T
  after: T
  now: T
}

/** A field that the change set and that has been changed again since. */
export interface Conflict extends Versions {
  /** `spec.containers[name=web].image`. */
  path: string
}

export const untyped: FieldType = { kind: 'untyped' }

/**
 * Reverts one change in the current value, by a three-way merge of fields that treats lists as server-side apply does.
 * A conflicting field keeps its current value. The result shares structure with the input.
 */
export function reverted(versions: Versions, type: FieldType): { value: unknown; conflicts: Conflict[] } {
  const conflicts: Conflict[] = []
  return { value: merge(versions, type, '', conflicts), conflicts }
}

export function mapVersions<A, B>({ before, after, now }: Versions<A>, map: (value: A) => B): Versions<B> {
  return { before: map(before), after: map(after), now: map(now) }
}

function merge(versions: Versions, type: FieldType, path: string, conflicts: Conflict[]): unknown {
  const { before, after, now } = versions
  if (isEqualJson(before, after) || isEqualJson(before, now)) return now
  if (isEqualJson(after, now)) return before
  const parts = mergeFields(versions, type, path, conflicts) ?? mergeItems(versions, type, path, conflicts)
  if (parts === undefined) {
    conflicts.push({ path, ...versions })
    return now
  }
  const isLeftOver = Object.keys(parts).length === 0 && (before === undefined || now === undefined)
  return isLeftOver ? undefined : parts
}

/** Undefined for what is not merged field by field. */
function mergeFields(versions: Versions, type: FieldType, path: string, conflicts: Conflict[]): JsonObject | undefined {
  const { before, after, now } = mapVersions(versions, (value) => (value === undefined ? {} : value))
  if (type.kind !== 'object' && type.kind !== 'untyped') return undefined
  if (!isObject(before) || !isObject(after) || !isObject(now)) return undefined
  const merged: JsonObject = {}
  for (const name of new Set([...Object.keys(now), ...Object.keys(before)])) {
    const field = mapVersions({ before, after, now }, (object) => getKey(object, name))
    const fieldType = (type.kind === 'object' && type.typeOf(name)) || untyped
    const value = merge(field, fieldType, path === '' ? name : `${path}.${name}`, conflicts)
    if (value !== undefined) setKey(merged, name, value)
  }
  return merged
}

const whole: FieldType = { kind: 'leaf', holds: 'value' }

/** Undefined for what is not merged item by item. */
function mergeItems(versions: Versions, type: FieldType, path: string, conflicts: Conflict[]): unknown[] | undefined {
  const { before, after, now } = mapVersions(versions, (list) => itemsByKey(list ?? [], type))
  if (!before || !after || !now) return undefined
  return orderOf({ before, after, now }).flatMap((key) => {
    const item = mapVersions({ before, after, now }, (items) => items.get(key))
    // An item is added or removed as a whole, because half a container would be invalid.
    const itemType = type.kind === 'keyed' && item.before && item.after && item.now ? type.element : whole
    const value = merge(item, itemType, `${path}[${key}]`, conflicts)
    return value === undefined ? [] : [value]
  })
}

/** Undefined for an atomic list, or for one with a duplicate key. */
export function itemsByKey(list: unknown, type: FieldType): Map<string, unknown> | undefined {
  if (!Array.isArray(list) || (type.kind !== 'set' && type.kind !== 'keyed')) return undefined
  const keyOf = (item: unknown) => {
    if (type.kind === 'set' || !isObject(item)) return JSON.stringify(item)
    return type.keys.map((key) => `${key}=${getKey(item, key) ?? type.defaultOf(key)}`).join()
  }
  const items = new Map(list.map((item) => [keyOf(item), item]))
  return items.size === list.length ? items : undefined
}

/** Keeps the current order, unless the change caused it. A restored item goes after its former predecessor. */
function orderOf(lists: Versions<Map<string, unknown>>): string[] {
  const { before, after, now } = lists
  const isInAll = (key: string) => before.has(key) && after.has(key) && now.has(key)
  const common = mapVersions(lists, (items) => [...items.keys()].filter(isInAll))
  const turns = (isEqualJson(common.after, common.now) ? common.before : common.now).values()
  const first: string[] = []
  const behind = new Map<string, string[]>()
  let run = first
  for (const key of before.keys()) {
    if (now.has(key)) {
      run = []
      behind.set(key, run)
    } else run.push(key)
  }
  const present = [...now.keys()].map((key) => (isInAll(key) ? turns.next().value! : key))
  return [...first, ...present.flatMap((key) => [key, ...(behind.get(key) ?? [])])]
}
