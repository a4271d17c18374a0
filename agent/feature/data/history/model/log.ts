import type { TransactionHistory } from '../../../../../mesh/store/replicated/transaction-history.ts'
import type { Revision } from '../../../../../mesh/store/store.ts'
import type { KeyRange, OperationPosition } from '../../../../../mesh/store/view/rows.ts'
import { isBySkein, Origins, type Outline, type PastReader } from './origins.ts'
import { slicesOf } from './query-context.ts'

export interface LogQuery {
  /** Only operations that changed a key in these ranges, directly or through controllers. Absent: all operations. */
  ranges?: readonly KeyRange[]
  /** Only what was done before this revision. */
  before: Revision
  /** Only operations after this revision. It must be recent, because all operations since then are scanned. */
  after?: Revision
  sinceMs?: number
  author?: string
  /** List each controller operation separately, instead of counting it with its cause. */
  isAll?: boolean
  /** Leave out the lines for Skein's own changes. */
  isByUsers?: boolean
  limit: number
  /** Unreadable operations are left out, and their effects are listed separately. By default all are readable. */
  mayRead?(operation: Outline): Promise<boolean>
}

/** An original operation, and the number of matching controller operations that it caused. */
interface Line {
  operation: Outline
  loops: number
}

interface Log {
  /** Newest first. */
  lines: Line[]
  /** There may be more before this revision. */
  goOnBefore?: Revision
}

/** The most operations that a query reads, and as many again to trace causes: a few seconds of work and about 10 MB. */
export const maxReadOperations = 10_000

export type LogPast = PastReader & Pick<TransactionHistory, 'before'>

export async function logOf(past: LogPast, query: LogQuery, maxRead = maxReadOperations): Promise<Log> {
  const { before, after = 0, ranges, sinceMs = 0, limit, author, isAll = false, mayRead = async () => true } = query
  const origins = new Origins(past, maxRead)
  const found = new Map<Revision, Line>()
  const isAsked = ({ author: { user }, timeMs, revision }: Outline) =>
    (author === undefined || user === author) && timeMs >= sinceMs && revision > after && revision < before
  const take = async (place: OperationPosition) => {
    const operation = await origins.read(place)
    if (operation === undefined || (after > 0 && !isWithin(operation, ranges)) || !(await mayRead(operation))) return
    const cause = isAll ? operation : await origins.of(operation)
    const origin = cause === operation || (await mayRead(cause)) ? cause : operation
    if (!isAsked(origin) || (query.isByUsers && isBySkein(origin))) return
    const line = found.get(origin.revision) ?? { operation: origin, loops: 0 }
    if (origin !== operation) line.loops++
    found.set(origin.revision, line)
  }
  let read = 0
  for await (const slice of placesOf(past, query, maxRead)) {
    await Promise.all(slice.map(take))
    read += slice.length
    const reached = slice.at(-1)!
    if (reached.timeMs < sinceMs || reached.revision <= after) break
    // Lines older than the revision reached are incomplete: they may have more effects, with other lines in between.
    const whole = () => [...found.values()].filter(({ operation: { revision } }) => revision >= reached.revision)
    if (found.size > limit && whole().length > limit) break
    if (read === maxRead) return { lines: newestFirst(whole()), goOnBefore: reached.revision }
  }
  const lines = newestFirst(found.values())
  if (lines.length <= limit) return { lines }
  return { lines: lines.slice(0, limit), goOnBefore: lines[limit - 1]!.operation.revision }
}

/**
 * Yields positions newest first, in slices. It starts with four times the limit, which is faster and usually enough.
 */
async function* placesOf(past: LogPast, { before, after = 0, ranges, limit }: LogQuery, maxRead: number) {
  const within = after > 0 ? undefined : ranges
  const few = Math.min(maxRead, 4 * limit)
  const first = await past.before(before, few, within, after)
  yield* slicesOf(first)
  if (first.length < few || few === maxRead) return
  yield* slicesOf(await past.before(first.at(-1)!.revision, maxRead - few, within, after))
}

function isWithin({ changes }: Outline, ranges: readonly KeyRange[] | undefined): boolean {
  return ranges === undefined || changes.some(({ key }) => ranges.some(({ from, to }) => from <= key && key <= to))
}

function newestFirst(found: Iterable<Line>): Line[] {
  return [...found].sort((a, b) => b.operation.revision - a.operation.revision)
}
