import { parseMessage } from '../../../../../api/object/trailers.ts'
import type { Revision } from '../../../../../mesh/store/store.ts'
import type { OperationPosition } from '../../../../../mesh/store/view/rows.ts'
import { AdminRefusal } from '../../../../framework/admin-rpc.ts'
import { commandOf, currentAuthor } from '../../../../framework/author/command-author.ts'
import { maxReadOperations } from '../model/log.ts'
import { decodeOperationKind } from '../model/operation-message.ts'
import { isByController, isOfStatus, type Outline, outlineOf, subjectOf } from '../model/origins.ts'
import { rootUser } from '../model/permissions.ts'
import { type QueryContext, readAtOnce, slicesOf } from '../model/query-context.ts'
import { rangesOf } from '../model/scope.ts'
import { nameOf, volumeResource } from '../model/stored-object.ts'

/** The largest gap between two writes of one command, in time and in the number of other operations. */
const maxPauseMs = 60_000
const maxOthers = 2000

/** Reads the operations at these positions, in order. Throws AdminRefusal at a retained operation that this node lacks, if it `needsAll`. */
export async function* outlinesAt(
  { past, store }: QueryContext,
  places: readonly OperationPosition[],
  { needsAll } = { needsAll: true },
): AsyncGenerator<Outline> {
  for (const slice of slicesOf(places)) {
    const operations = await Promise.all(slice.map((place) => past.read(place)))
    for (const [at, operation] of operations.entries()) {
      const { revision } = slice[at]!
      if (operation !== undefined) yield outlineOf(operation)
      else if (needsAll && revision > store.compacted && (await past.at(revision)) !== undefined)
        throw new AdminRefusal(
          `revision ${revision} is not on this node, and may affect what to undo: use another node, or skein restore`,
        )
    }
  }
}

/** The other operations of the command that made this one: the earlier ones, nearest first, then the later ones. */
export async function* othersOfCommand(
  inquiry: QueryContext,
  operation: Outline,
  needsAll: boolean,
): AsyncGenerator<Outline> {
  const { past } = inquiry
  const { session } = parseMessage(operation.message)
  if (session === undefined) return
  const isOfIt = ({ author, message }: Outline) =>
    author.user === operation.author.user && parseMessage(message).session === session
  const page = 8 * readAtOnce
  for (const next of [(from: Revision) => past.before(from, page), (from: Revision) => past.after(from, page)]) {
    let lastMs = operation.timeMs
    for (let others = 0, from = operation.revision; others < maxOthers;) {
      const places = (await next(from)).filter(({ timeMs }) => Math.abs(timeMs - lastMs) <= maxPauseMs)
      if (places.length === 0) break
      from = places.at(-1)!.revision
      others += places.length
      for await (const one of outlinesAt(inquiry, places, { needsAll })) {
        if (!isOfIt(one)) continue
        others = 0
        lastMs = one.timeMs
        yield one
      }
    }
  }
}

const isBeyondUndo = (operation: Outline): boolean =>
  isOfStatus(operation) || nameOf(subjectOf(operation)) === undefined

/** Reverting only the objects of a skein command that has also changed members, keys or volumes would leave it half done. */
export function refuseIrreversibleCommand(operations: readonly Outline[]): void {
  for (const operation of operations) {
    const command = commandOf(operation)
    const changesData = command === 'skein volumes restore' || nameOf(subjectOf(operation))?.resource === volumeResource
    if (command && (isBeyondUndo(operation) || changesData))
      throw new AdminRefusal(
        `revision ${operation.revision} is from ${command}, which cannot be undone: to revert an earlier change, name its revision from skein log`,
      )
  }
}

/** The user's newest change. For root, the newest change by any human user. Throws AdminRefusal. */
export async function lastChange(inquiry: QueryContext, namespace: string | undefined): Promise<Outline> {
  const { past, store, rights } = inquiry
  const isRoot = rights.user === rootUser
  const places = await past.before(store.revision + 1, maxReadOperations, await rangesOf(inquiry, { namespace }))
  for await (const operation of outlinesAt(inquiry, places)) {
    const { user } = operation.author
    // A skein command counts even if it cannot be undone. Skipping it would revert an unrelated change.
    if (isByController(operation) || (isBeyondUndo(operation) && commandOf(operation) === undefined)) continue
    // It only prepared an undo, which a second `undo --last` is meant to finish.
    if (decodeOperationKind(operation.message).isRetention) continue
    if (isRoot ? user === 'system:admin' || !user.startsWith('system:') : user === rights.user.name) return operation
  }
  const whose = isRoot ? "a person's" : 'yours'
  throw new AdminRefusal(
    `none of the newest ${maxReadOperations} changes is ${whose}: name a revision that skein log shows`,
  )
}

/** The users of the kubeconfig on a node, which root shares. */
const nodeUsers = ['admin', 'system:admin']

/** For an `undo --last` that nobody has previewed: the last command may be one that a colleague has just run. */
export function refuseColleaguesCommand({ rights }: QueryContext, { author, revision }: Outline): void {
  const own = [rights.user.name, currentAuthor()?.user, ...nodeUsers]
  if (own.includes(author.user)) return
  throw new AdminRefusal(
    `the last command is by ${author.user}: to revert it, run skein undo ${revision} --command, or find your own with skein log`,
  )
}
