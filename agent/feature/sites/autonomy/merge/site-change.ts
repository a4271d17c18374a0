/** Squashes clients' changes of one object, and merges them three-way into main's version. Pure. */
import type { ApiObject } from '../../../../../api/object/object.ts'
import { isAutonomous } from '../../../../../api/object/site.ts'
import type { ManagedFieldsEntry } from '../../../../../api/schema/generated/types/meta-v1.ts'
import { isSameContent, living, mapVersions, reverted, revertedObject, untyped } from '../../../data/history/index.ts'
import { changeableKindOf } from '../record/changeable-kinds.ts'
import type { ChangeRecord } from '../record/record.ts'
import type { ConflictReason } from '../shared/conflict.ts'
import type { Placed } from './marks.ts'

/** The net result of consecutive records. It is merged or held as a whole. */
export interface SiteChange {
  key: string
  before: ApiObject | undefined
  after: ApiObject
  records: Placed<ChangeRecord>[]
}

/** Why a change is held. */
export interface Refusal {
  reason: ConflictReason
  message: string
  fields?: string[]
}

/**
 * A record continues a change if it starts from that change's result. It does not after a split of the site, or if a newer base
 * brought changes from main: squashing those would claim main's changes for the site.
 */
export function squash(records: readonly Placed[]): SiteChange[] {
  const changes: SiteChange[] = []
  for (const record of records) {
    if (record.type !== 'change') continue
    const { subject: key, before, after } = record
    const last = changes.at(-1)
    if (last && isSameVersion(key, last.after, before)) {
      last.after = after
      last.records.push(record)
    } else changes.push({ key, before, after, records: [record] })
  }
  return changes.filter(({ key, before, after }) => !isSameVersion(key, after, before))
}

export function isSameVersion(key: string, a: ApiObject, b: ApiObject | undefined): boolean {
  return b !== undefined && a.metadata.uid === b.metadata.uid && isSameContent(a, b, changeableKindOf(key))
}

export function namespaceRefusal({ records }: SiteChange, namespace: ApiObject | undefined): Refusal | undefined {
  if (living(namespace)?.metadata.uid !== records[0]!.namespaceUid) {
    return { reason: 'IdentityConflict', message: 'its namespace was deleted on main' }
  }
  return isAutonomous(namespace) ? undefined : { reason: 'Forbidden', message: 'its namespace is no longer autonomous' }
}

export type Merged = { object: ApiObject; refusal?: undefined } | { object?: undefined; refusal: Refusal }

/** Returns `current` itself if it already has the change. */
export function mergeChange({ key, before, after }: SiteChange, current: ApiObject | undefined): Merged {
  const definition = changeableKindOf(key)
  const identity = (message: string): Merged => ({ refusal: { reason: 'IdentityConflict', message } })
  if (!before) {
    if (!current) return { object: after }
    const isEqual = living(current) && isSameContent(after, current, definition)
    return isEqual ? { object: current } : identity('it was created both in the site and on main')
  }
  if (!current || (living(before) && !living(current))) return identity('it was deleted on main')
  if (current.metadata.uid !== before.metadata.uid) return identity('it was deleted and created again on main')
  // Applying a change is the same as reverting its inverse.
  const inverse = { before: after, after: before, now: current }
  const { object, conflicts } = revertedObject(inverse, definition)
  if (conflicts.length > 0) {
    const message = 'the site and main changed the same fields to different values'
    return { refusal: { reason: 'FieldConflict', message, fields: conflicts.map(({ path }) => path) } }
  }
  if (isSameContent(object, current, definition)) return { object: current }
  // Field ownership is merged too, so that the site's next server-side apply does not conflict with its own change.
  const managers = reverted(mapVersions(inverse, managersOf), untyped).value as Managers
  const managedFields = Object.values(managers).filter(({ operation, fieldsV1 }) => operation && fieldsV1)
  if (managedFields.length > 0) object.metadata.managedFields = structuredClone(managedFields)
  return { object }
}

type Managers = Record<string, ManagedFieldsEntry>

function managersOf({ metadata: { managedFields = [] } }: ApiObject): Managers {
  const entries = managedFields as ManagedFieldsEntry[]
  return Object.fromEntries(entries.map((one) => [`${one.operation}/${one.subresource}/${one.manager}`, one]))
}
