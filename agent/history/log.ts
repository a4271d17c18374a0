import { parseMessage } from '../../api/object/trailers.ts'
import type { Past, PastOperation } from '../../mesh/store/past.ts'
import type { Revision } from '../../mesh/store/store.ts'
import type { KeyRange } from '../../mesh/store/view-rows.ts'
import { Origins, type PastReader, subjectOf } from './behind.ts'

export interface LogQuery {
  /** Only what changed a key in these, itself or through loops. Absent: everything. */
  ranges?: readonly KeyRange[]
  /** Only what was done before this revision. */
  before: Revision
  /** Only what was done after this one, which was not long ago: what changed the ranges is looked for in all since. */
  after?: Revision
  sinceMs?: number
  author?: string
  /** Each operation by itself, those of loops too. */
  isAll?: boolean
  limit: number
}

/** What somebody did, and how much of it loops did on that account. */
export interface LoggedOperation {
  revision: Revision
  time: string
  user: string
  /** The node that took the request. */
  node: string
  message: string
  /** Operations of loops that it led to, of those asked for. */
  loops: number
}

export interface LogAnswer {
  /** Newest first. */
  operations: LoggedOperation[]
  /** There may be more before this revision. */
  goOnBefore?: Revision
}

/** Read at once; the answer is the same, and the processor is left to others in between. */
const readAtOnce = 32
/** So much a command may take from the node, and as much again to follow loops back: some seconds of work, and about 10 MB. */
export const maxReadOperations = 10_000

type LogPast = PastReader & Pick<Past, 'before'>

export async function logOf(past: LogPast, query: LogQuery, maxRead = maxReadOperations): Promise<LogAnswer> {
  const { before, after = 0, ranges, sinceMs = 0, limit, author, isAll = false } = query
  const isRecent = after > 0
  const places = isRecent
    ? await past.before(before, Math.min(maxRead, before - after))
    : await past.before(before, maxRead, ranges)
  const origins = new Origins(past, maxRead)
  const found = new Map<Revision, Line>()
  const isAsked = ({ author: { user }, timeMs, revision }: PastOperation) =>
    (author === undefined || user === author) && timeMs >= sinceMs && revision > after && revision < before
  for (let at = 0; at < places.length; at += readAtOnce) {
    const slice = places.slice(at, at + readAtOnce)
    const read = slice.map(async (place) => {
      const operation = await origins.read(place)
      if (isRecent && operation && !isWithin(subjectOf(operation), ranges)) return undefined
      return operation && { operation, origin: isAll ? operation : await origins.of(operation) }
    })
    for (const each of await Promise.all(read)) {
      if (each !== undefined && isAsked(each.origin)) add(found, each.origin, each.operation)
    }
    const reached = slice.at(-1)!
    if (reached.timeMs < sinceMs || reached.revision <= after) break
    // What was done before may still get company, and others in between.
    const whole = [...found.values()].filter(({ operation: { revision } }) => revision >= reached.revision)
    if (whole.length > limit) break
    const isEnd = at + readAtOnce >= places.length
    if (isEnd && places.length === maxRead) return { operations: newestFirst(whole), goOnBefore: reached.revision }
  }
  const operations = newestFirst(found.values())
  if (operations.length <= limit) return { operations }
  return { operations: operations.slice(0, limit), goOnBefore: operations[limit - 1]!.revision }
}

function isWithin(key: string, ranges: readonly KeyRange[] | undefined): boolean {
  return ranges === undefined || ranges.some(({ from, to }) => from <= key && key <= to)
}

interface Line {
  operation: PastOperation
  loops: number
}

function add(found: Map<Revision, Line>, origin: PastOperation, operation: PastOperation): void {
  const line = found.get(origin.revision) ?? { operation: origin, loops: 0 }
  if (origin.revision !== operation.revision) line.loops++
  found.set(origin.revision, line)
}

function newestFirst(found: Iterable<Line>): LoggedOperation[] {
  return [...found]
    .sort((a, b) => b.operation.revision - a.operation.revision)
    .map(({ operation: { revision, timeMs, author, message = '' }, loops }) => ({
      ...{ revision, time: new Date(timeMs).toISOString(), user: author.user, node: author.peer },
      ...{ message: parseMessage(message).message, loops },
    }))
}
