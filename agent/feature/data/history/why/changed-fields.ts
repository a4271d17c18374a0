import { getKey, isEqualJson, isObject } from '../../../../../api/object/json-value.ts'
import type { FieldType } from '../../../../../api/patch/field-type.ts'
import { itemsByKey, untyped } from '../reversal/plan/merge.ts'

export interface ChangedField {
  /** `spec.containers[name=web].image`. */
  path: string
  before: unknown
  after: unknown
}

/** The innermost fields in which two values differ. */
export function changedFields(before: unknown, after: unknown, type: FieldType, path = ''): ChangedField[] {
  if (isEqualJson(before, after)) return []
  const [was = {}, is = {}] = [before, after]
  if (isObject(was) && isObject(is)) {
    return [...new Set([...Object.keys(was), ...Object.keys(is)])].flatMap((name) => {
      const inner = (type.kind === 'object' && type.typeOf(name)) || untyped
      return changedFields(getKey(was, name), getKey(is, name), inner, path === '' ? name : `${path}.${name}`)
    })
  }
  const [old, items] = [before, after].map((list) => itemsByKey(list ?? [], type))
  if (type.kind !== 'keyed' || !old || !items) return [{ path, before, after }]
  return [...new Set([...old.keys(), ...items.keys()])].flatMap((key) => {
    const item = { path: `${path}[${key}]`, before: old.get(key), after: items.get(key) }
    return item.before && item.after ? changedFields(item.before, item.after, type.element, item.path) : [item]
  })
}
