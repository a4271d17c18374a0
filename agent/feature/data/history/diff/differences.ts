import type { ApiObject } from '../../../../../api/object/object.ts'
import type { TransactionHistory } from '../../../../../mesh/store/replicated/transaction-history.ts'
import type { Revision } from '../../../../../mesh/store/store.ts'
import type { KeyRange } from '../../../../../mesh/store/view/rows.ts'
import { AdminRefusal } from '../../../../framework/admin-rpc.ts'
import { closedSecret } from '../model/permissions.ts'
import { type QueryContext, slicesOf } from '../model/query-context.ts'
import { controllerOf, isDerived, nameOf, parsedObject } from '../model/stored-object.ts'
import type { ObjectDiff } from '../shared/kinds.ts'
import { bareDiff, objectDiff, parsedDiff } from './shown-object.ts'

interface Asked {
  from: Revision
  to: Revision
  ranges: readonly KeyRange[]
  secrets: boolean
  /** Include objects that controllers created for other objects. */
  isOwnedToo: boolean
}

/** Only keys are held in memory, and most belong to short-lived pods. */
const maxChangedObjects = 200_000

/**
 * The keys of the objects that changed after `after`, up to and including `until`. Throws AdminRefusal for too many.
 */
export async function changedObjects(
  past: TransactionHistory,
  ranges: readonly KeyRange[],
  after: Revision,
  until: Revision,
) {
  const keys = await past.changedKeys(ranges, after, until, maxChangedObjects + 1)
  if (keys.length <= maxChangedObjects) return keys.filter((key) => nameOf(key) !== undefined)
  throw new AdminRefusal(`more than ${maxChangedObjects} objects were changed: name a namespace, or objects`)
}

/** The diffs of objects between two revisions, in key order. Status is left out, since it is not desired state. */
export async function* differences(inquiry: QueryContext, asked: Asked): AsyncGenerator<ObjectDiff> {
  const { from, to, ranges, secrets, isOwnedToo } = asked
  const showing = { secrets, status: false }
  for (const keys of slicesOf(await changedObjects(inquiry.past, ranges, Math.min(from, to), Math.max(from, to)))) {
    const [earlier, later] = await Promise.all([seenAt(inquiry, keys, from), seenAt(inquiry, keys, to)])
    for (const key of keys) {
      const [before, after] = [earlier.get(key), later.get(key)]
      const [was, is] = [parsedObject(before), parsedObject(after)]
      if (!isOwnedToo && isLeftOut(key, was, is)) continue
      const isClosed = async (value: unknown, revision: Revision) =>
        value !== null && !(await inquiry.rights.mayOpen(key, revision))
      if ((await isClosed(before, from)) || (await isClosed(after, to))) {
        yield bareDiff(key, before, after, closedSecret)
        continue
      }
      const isKept = before !== undefined && after !== undefined
      const diff = isKept ? parsedDiff(key, was, is, showing) : objectDiff(key, before, after, showing)
      if (diff !== undefined) yield diff
    }
  }
}

/** Whether a controller maintains the object for another one. Some controllers set no owner reference. */
export function isLeftOut(key: string, was: ApiObject | undefined, is: ApiObject | undefined): boolean {
  const [name, object] = [nameOf(key)!, is ?? was]
  if (object === undefined) return false
  if (controllerOf(object) || isDerived(name, object)) return true
  // The default ServiceAccount comes and goes with its namespace.
  if (name.resource !== 'serviceaccounts' || name.name !== 'default' || (was && is)) return false
  const hasSettings = Object.keys(object).some((field) => !['apiVersion', 'kind', 'metadata'].includes(field))
  return !hasSettings && !object.metadata.labels && !object.metadata.annotations
}

/** The values at a revision, by key. Undefined: no longer kept. Null: absent, or not readable by the user. */
async function seenAt({ past, rights }: QueryContext, keys: readonly string[], revision: Revision) {
  const seen = new Map<string, Uint8Array | null | undefined>(keys.map((key) => [key, null]))
  const readable: string[] = []
  for (const key of keys) if (await rights.mayRead(key, revision)) readable.push(key)
  for (const [at, found] of (await past.valuesAt(readable, revision)).entries()) seen.set(readable[at]!, found?.value)
  return seen
}
