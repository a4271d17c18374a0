/** The keys on main that say which records it has. They make a merge exactly-once. */
import type { Journal } from '../../../../../mesh/branch/branch-rules.ts'
import type { Change, Revision } from '../../../../../mesh/store/store.ts'
import { type BranchRecord, decodeRecord } from '../record/record.ts'

export interface Mark {
  /** The last record that the mark covers. */
  upTo: Revision
  /** Of a subject: a change is held in a Conflict. */
  isHeld?: boolean
  /** Of a subject: a change was forbidden, and its pods follow in a later transaction. */
  isForbidden?: boolean
  /** Of a journal: the node that wrote it. */
  primary?: string
}

/** Covers one subject's records in one journal, until the whole journal is merged. */
export const subjectMarkKey = (journalId: string, subject: string): string => `branch/marks/${journalId}/${subject}`
/** Covers all subjects of a journal. */
export const journalMarkKey = (journalId: string): string => `branch/merged/${journalId}`
/** Up to this revision, the marks of a primary's journals may have been dropped. */
export const horizonKey = (primary: string): string => `branch/horizon/${primary}`

export function decodeMark(value: Uint8Array | undefined): Mark {
  return value ? JSON.parse(new TextDecoder().decode(value)) : { upTo: 0 }
}

export function markChange(key: string, mark: Mark): Change {
  return { key, value: Buffer.from(JSON.stringify(mark)) }
}

/** A record with its place in a journal. */
export type Placed<T extends BranchRecord = BranchRecord> = T & {
  journalId: string
  primary: string
  revision: Revision
  timeMs: number
}

/** The longest copy of each journal that has records. */
export function longestCopies(journals: readonly Journal[]): Journal[] {
  const byLength = journals.filter(({ records }) => records[0]).sort((a, b) => a.records.length - b.records.length)
  return [...new Map(byLength.map((journal) => [journal.id, journal])).values()]
}

/** Each subject's records, oldest first. */
export function recordsBySubject(journals: readonly Journal[]): Map<string, Placed[]> {
  const all = longestCopies(journals).flatMap(({ id, primary, records }) =>
    records.map(({ data, revision, timeMs }) => ({ ...decodeRecord(data), journalId: id, primary, revision, timeMs })),
  )
  all.sort((a, b) => a.revision - b.revision || (a.journalId < b.journalId ? -1 : 1))
  return Map.groupBy(all, ({ subject }) => subject)
}

export type MarkReader = (key: string) => Mark

export function isPending({ journalId, subject, revision }: Placed, markAt: MarkReader): boolean {
  return [subjectMarkKey(journalId, subject), journalMarkKey(journalId)].every((key) => revision > markAt(key).upTo)
}

/** Main can no longer tell whether it has merged the record. */
export function isBeyondHorizon({ primary, revision }: Placed, markAt: MarkReader): boolean {
  return revision <= markAt(horizonKey(primary)).upTo
}
