import type { Past } from '../../mesh/store/past.ts'
import type { Revision } from '../../mesh/store/store.ts'
import type { KeyRange } from '../../mesh/store/view-rows.ts'
import { AdminRefusal } from '../admin/admin-socket.ts'
import { isOwned, type ObjectDiff, objectDiff } from './shown-object.ts'

interface Asked {
  from: Revision
  to: Revision
  ranges: readonly KeyRange[]
  secrets: boolean
  /** Also what loops made for other objects. */
  isOwnedToo: boolean
}

export const maxChangedObjects = 20_000
/** With the largest objects, 50 MB. */
const readAtOnce = 16

/** How objects differ between two states, in the order of their keys; without status, which is no one's wish. */
export async function* differences(past: Past, asked: Asked): AsyncGenerator<ObjectDiff> {
  const { from, to, ranges, secrets, isOwnedToo } = asked
  const [after, until] = from < to ? [from, to] : [to, from]
  const keys = await past.changedKeys(ranges, after, until, maxChangedObjects + 1)
  if (keys.length > maxChangedObjects) {
    throw new AdminRefusal(`more than ${maxChangedObjects} objects were changed: name a namespace, or objects`)
  }
  for (let at = 0; at < keys.length; at += readAtOnce) {
    const diffs = keys.slice(at, at + readAtOnce).map(async (key) => {
      const [before, now] = await Promise.all([past.valueAt(key, from), past.valueAt(key, to)])
      if (!isOwnedToo && isOwned(now?.value ?? before?.value)) return undefined
      return objectDiff(key, before?.value, now?.value, { secrets, status: false })
    })
    for (const diff of await Promise.all(diffs)) if (diff !== undefined) yield diff
  }
}
