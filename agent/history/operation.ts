import { parseMessage } from '../../api/object/trailers.ts'
import type { ReplicatedStore } from '../../mesh/store/replicated.ts'
import type { Revision } from '../../mesh/store/store.ts'
import { AdminRefusal } from '../admin/admin-socket.ts'
import type { Moment } from './moment.ts'
import { type ObjectDiff, objectDiff } from './shown-object.ts'

/** Told before the objects that it changed. */
export interface ShownOperation {
  revision: Revision
  time: string
  user: string
  node: string
  message: string
  /** The revision that made a loop do it. */
  cause?: Revision
}

type HistoryStore = Pick<ReplicatedStore, 'past' | 'revision' | 'compacted'>

const timeText = (timeMs: number) => new Date(timeMs).toISOString()

/** An operation, then each object that it changed. Throws AdminRefusal when there is no such one. */
export async function* shownOperation(
  store: HistoryStore,
  revision: Revision,
  secrets: boolean,
): AsyncGenerator<ShownOperation | ObjectDiff> {
  await assertKept(store, revision)
  const { past } = store
  const place = await past.at(revision)
  const operation = place && (await past.read(place))
  if (operation === undefined) {
    throw new AdminRefusal(
      `revision ${revision} is not kept: it was a passing report, such as a lease or a pod's status`,
    )
  }
  const { author, message = '', cause, timeMs, changes } = operation
  yield {
    revision,
    time: timeText(timeMs),
    user: author.user,
    node: author.peer,
    message: parseMessage(message).message,
    cause,
  }
  // Of several changes of one key the last one counts.
  for (const [key, value] of new Map(changes.map((change) => [change.key, change.value]))) {
    const before = await past.valueAt(key, revision - 1)
    const diff = objectDiff(key, before?.value, value, { secrets, status: before?.isWhole ?? true })
    if (diff !== undefined) yield diff
  }
}

/** The state that is meant. Throws AdminRefusal for one that is not kept, or is yet to come. */
export async function revisionAt(store: HistoryStore, moment: Moment): Promise<Revision> {
  if ('revision' in moment) {
    await assertKept(store, moment.revision)
    return moment.revision
  }
  assertPast(moment.timeMs)
  const place = await store.past.until(moment.timeMs)
  if (place !== undefined && place.revision >= store.compacted) return place.revision
  throw new AdminRefusal(
    `${timeText(moment.timeMs)} is before the history that is kept, which begins ${await begin(store)}`,
  )
}

/** Throws AdminRefusal. By this machine's clock, which is also that of who asks. */
export function assertPast(timeMs: number): void {
  if (timeMs > Date.now()) throw new AdminRefusal(`${timeText(timeMs)} is yet to come`)
}

/** Throws AdminRefusal. */
export async function assertKept(store: HistoryStore, revision: Revision): Promise<void> {
  if (revision > store.revision) {
    throw new AdminRefusal(`revision ${revision} is yet to come: the newest here is ${store.revision}`)
  }
  if (revision >= Math.max(store.compacted, 1)) return
  throw new AdminRefusal(`revision ${revision} is before the history that is kept, which begins ${await begin(store)}`)
}

async function begin({ past, compacted }: HistoryStore): Promise<string> {
  const first = await past.first(compacted)
  return first === undefined
    ? `with revision ${compacted}`
    : `with revision ${first.revision}, at ${timeText(first.timeMs)}`
}
