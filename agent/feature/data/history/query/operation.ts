import { parseMessage } from '../../../../../api/object/trailers.ts'
import type { ReplicatedStore } from '../../../../../mesh/store/replicated/replicated.ts'
import type { PastOperation } from '../../../../../mesh/store/replicated/transaction-history.ts'
import type { Revision } from '../../../../../mesh/store/store.ts'
import { AdminRefusal } from '../../../../framework/admin-rpc.ts'
import { bareDiff, objectDiff } from '../diff/shown-object.ts'
import { pastWithCauses } from '../model/causes.ts'
import { type Outline, subjectsOf } from '../model/origins.ts'
import { closedSecret } from '../model/permissions.ts'
import { type QueryContext, slicesOf } from '../model/query-context.ts'
import { gitOpsTools, reasonsIn } from '../model/reason.ts'
import { keyOf, nameOf, parsedObject } from '../model/stored-object.ts'
import { type Moment, nameText, type ObjectDiff, type ShownOperation } from '../shared/kinds.ts'

type HistoryStore = Pick<ReplicatedStore, 'past' | 'revision' | 'compacted'>

const timeText = (timeMs: number) => new Date(timeMs).toISOString()

/** Throws AdminRefusal if there is no such operation or the user may not read it. */
export async function operationAt(inquiry: QueryContext, revision: Revision): Promise<PastOperation> {
  await assertKept(inquiry.store, revision)
  const place = await inquiry.past.at(revision)
  const operation = place && (await pastWithCauses(inquiry).read(place))
  if (operation !== undefined && (await mayReadSome(inquiry, operation))) return operation
  if (!inquiry.rights.seesAll)
    throw new AdminRefusal(`revision ${revision} did not change any object that you may list`)
  if (place !== undefined)
    throw new AdminRefusal(
      `revision ${revision} is not on this node: use a node that joined earlier and has had no damaged files`,
    )
  throw new AdminRefusal(
    `revision ${revision} is not kept: it was a transient update, such as a lease or a pod's status`,
  )
}

export async function mayReadSome({ rights }: QueryContext, operation: PastOperation): Promise<boolean> {
  if (rights.seesAll) return true
  for (const key of subjectsOf(operation)) if (await rights.mayRead(key, operation.revision)) return true
  return false
}

/** Adds the operation's user, tool and reason for display. */
export async function described(inquiry: QueryContext, operation: Outline): Promise<ShownOperation> {
  const { revision, timeMs, author, cause, changes, reasons } = operation
  const key = changes.length === 1 ? changes[0]!.key : ''
  const head = { revision, time: timeText(timeMs), user: author.user, node: author.peer }
  const shown: ShownOperation = { ...head, ...parseMessage(operation.message), object: nameOf(key), cause }
  // Some features store their keys without a message.
  shown.message ||= `update ${shown.object ? nameText(shown.object) : `internal records (${key.split('/')[0]})`}`
  if (shown.reason === undefined && reasons.length > 0) {
    // An annotation stays on its object, so it is the reason only for the change that wrote it.
    const earlier = reasonsIn((await inquiry.past.valueAt(key, revision - 1))?.value)
    shown.reason = reasons.find((reason, at) => reason && reason !== earlier[at])
  }
  if (shown.object && gitOpsTools.has(shown.tool)) shown.commit = await commitOf(inquiry, key, shown)
  return shown
}

async function commitOf({ past, rights }: QueryContext, key: string, { tool, revision, user }: ShownOperation) {
  const { resource, sourceOf, commitOf } = gitOpsTools.get(tool)!
  const objectAt = async (key: string, at: Revision) => parsedObject((await past.valueAt(key, at))?.value)
  const applied = (await objectAt(key, revision)) ?? (await objectAt(key, revision - 1))
  const [namespace, name] = sourceOf(applied?.metadata ?? {}, user)
  if (!namespace || !name) return undefined
  const sourceKey = keyOf(resource, namespace, name)
  const source = (await rights.mayRead(sourceKey, revision)) && (await objectAt(sourceKey, revision))
  const commit = source && commitOf(source)
  return typeof commit === 'string' ? commit : undefined
}

/** The diff of each object that the operation changed and that the user may read. */
export async function* changesOf(
  { past, rights }: QueryContext,
  { changes, revision }: PastOperation,
  secrets: boolean,
): AsyncGenerator<ObjectDiff> {
  // Of several changes of one key the last one counts.
  const values = new Map(changes.map(({ key, value }) => [key, value]))
  for (const keys of slicesOf([...values.keys()])) {
    for (const [at, before] of (await past.valuesAt(keys, revision - 1)).entries()) {
      const key = keys[at]!
      if (!(await rights.mayRead(key, revision))) continue
      const diff = !(await rights.mayOpen(key, revision))
        ? bareDiff(key, before?.value, values.get(key), closedSecret)
        : objectDiff(key, before?.value, values.get(key), { secrets, status: before?.isWhole ?? true })
      if (diff !== undefined) yield diff
    }
  }
}

/** Resolves a revision or time to a revision. Throws AdminRefusal if it is no longer kept or is in the future. */
export async function revisionAt(inquiry: QueryContext, moment: Moment): Promise<Revision> {
  const { store } = inquiry
  if ('revision' in moment) {
    await assertKept(store, moment.revision)
    return moment.revision
  }
  assertPast(inquiry, moment.timeMs)
  const place = await store.past.until(moment.timeMs)
  if (place !== undefined && place.revision >= store.compacted) return place.revision
  throw new AdminRefusal(
    `${timeText(moment.timeMs)} is before the retained history, which begins ${await begin(store)}`,
  )
}

/** How far ahead the clock of a client that sends `now` may be. */
const clockSlackMs = 30_000

/** Throws AdminRefusal for a time that is in the future by both cluster time and this machine's clock. */
export function assertPast({ registry }: QueryContext, timeMs: number): void {
  const nowMs = Math.max(Date.now(), registry.clock.nowMs())
  if (timeMs > nowMs + clockSlackMs) throw new AdminRefusal(`${timeText(timeMs)} is in the future`)
}

/** Throws AdminRefusal. */
export async function assertKept(store: HistoryStore, revision: Revision): Promise<void> {
  if (revision > store.revision) {
    throw new AdminRefusal(`revision ${revision} is in the future: the newest on this node is ${store.revision}`)
  }
  if (revision >= Math.max(store.compacted, 1)) return
  throw new AdminRefusal(`revision ${revision} is before the retained history, which begins ${await begin(store)}`)
}

async function begin({ past, compacted }: HistoryStore): Promise<string> {
  const first = await past.first(compacted)
  return first === undefined
    ? `with revision ${compacted}`
    : `with revision ${first.revision}, at ${timeText(first.timeMs)}`
}
