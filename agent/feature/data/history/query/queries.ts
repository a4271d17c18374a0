import { tenantOf } from '../../../../../api/object/user.ts'
import { FairSemaphore } from '../../../../../mesh/concurrency/fair-semaphore.ts'
import type { Revision } from '../../../../../mesh/store/store.ts'
import { AdminRefusal } from '../../../../framework/admin-rpc.ts'
import { differences } from '../diff/differences.ts'
import { pastWithCauses } from '../model/causes.ts'
import { type LogQuery, logOf, maxReadOperations } from '../model/log.ts'
import { type QueryContext, slicesOf } from '../model/query-context.ts'
import { assertKnown, rangesOf, rangesOfCluster } from '../model/scope.ts'
import type { ComparisonSpec, LoggedOperation, ObjectDiff, Scope } from '../shared/kinds.ts'
import { assertKept, assertPast, described, mayReadSome, revisionAt } from './operation.ts'

export interface LogRequest extends Scope {
  before?: number
  sinceMs?: number
  author?: string
  isAll?: boolean
  isByUsers?: boolean
  limit: number
}

export interface LogAnswer {
  /** Newest first. */
  operations: LoggedOperation[]
  /** There may be more before this revision. */
  goOnBefore?: Revision
}

const maxLines = 10_000
/** The polling interval for following the log. */
const lookAgainMs = 500
/** Limits the concurrent polls of all followers to two, and those of one tenant to one. */
const looks = new FairSemaphore(2, 1)

export async function log(inquiry: QueryContext, request: LogRequest): Promise<LogAnswer> {
  const { store } = inquiry
  const { before = store.revision + 1, sinceMs = 0, author, isAll, isByUsers, limit, ...scope } = request
  if (!(limit > 0 && limit <= maxLines)) throw new AdminRefusal(`--limit: 1 to ${maxLines}`)
  if (before <= store.revision) await assertKept(store, before)
  assertPast(inquiry, sinceMs)
  const ranges = await rangesOf(inquiry, scope)
  const answer = await describedLog(inquiry, { before, sinceMs, author, isAll, isByUsers, limit, ranges })
  if (answer.operations.length === 0) await assertKnown(inquiry, scope, ranges)
  return answer
}

async function describedLog(inquiry: QueryContext, query: LogQuery): Promise<LogAnswer> {
  const mayRead: LogQuery['mayRead'] = (operation) => mayReadSome(inquiry, operation)
  const { lines, goOnBefore } = await logOf(pastWithCauses(inquiry), { ...query, mayRead })
  const operations: LoggedOperation[] = []
  for (const slice of slicesOf(lines)) {
    const told = slice.map(async ({ operation, loops }) => ({ ...(await described(inquiry, operation)), loops }))
    operations.push(...(await Promise.all(told)))
  }
  return { operations, goOnBefore }
}

/**
 * Yields batches of the operations after a revision, oldest first, each with the revision reached, until the signal is
 * aborted. Controller operations are not counted for a change in an earlier batch. `inquire` is called for each poll,
 * because permissions may be revoked.
 */
export async function* followOperations(
  inquire: () => QueryContext,
  { author, isAll, isByUsers, ...scope }: LogRequest,
  after: Revision,
  signal: AbortSignal,
): AsyncGenerator<{ operations: LoggedOperation[]; revision: Revision }> {
  for (let seen = after; !signal.aborted;) {
    const inquiry = inquire()
    const { store } = inquiry
    const revision = Math.min(store.revision, seen + maxReadOperations - 2)
    const query = { before: revision + 1, after: seen, author, isAll, isByUsers, limit: maxLines }
    // A query makes the store write its database, so it is skipped while nothing changes. The ranges are recomputed
    // each time, because a kind may have got its first object.
    const look = async () => await describedLog(inquiry, { ...query, ranges: await rangesOf(inquiry, scope) })
    const found = store.durableRevision > seen ? await looks.run(tenantOf(inquiry.rights.user), look) : undefined
    const isBehind = revision - seen === maxReadOperations - 2
    seen = Math.max(seen, revision)
    yield { operations: found?.operations.reverse() ?? [], revision: seen }
    if (!isBehind) await Bun.sleep(lookAgainMs)
  }
}

export async function* diff(inquiry: QueryContext, spec: ComparisonSpec): AsyncGenerator<ObjectDiff> {
  const { from, to, secrets = false, ...scope } = spec
  const asked = await rangesOf(inquiry, scope)
  const ranges = asked ?? (await rangesOfCluster(inquiry.past))
  const first = await revisionAt(inquiry, from)
  const second = to === undefined ? inquiry.store.revision : await revisionAt(inquiry, to)
  // Named objects are shown even if a controller owns them.
  const isOwnedToo = scope.objects !== undefined && scope.objects.length > 0
  let isSame = true
  for await (const difference of differences(inquiry, { from: first, to: second, ranges, secrets, isOwnedToo })) {
    isSame = false
    yield difference
  }
  if (isSame) await assertKnown(inquiry, scope, asked)
}
