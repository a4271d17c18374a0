import type { Database } from 'bun:sqlite'
import type { Revision } from '../store.ts'
import { changeKinds, type KeyRange, type OperationPosition } from './rows.ts'

/** Revisions between two, neither included. */
export interface RevisionRange {
  after: Revision
  before: Revision
}

/** Rows that are walked over before the rest of a key is leapt over. */
const stretchRows = 256

const select = (keys: string) =>
  `SELECT DISTINCT revision, time AS timeMs, block AS address FROM changes WHERE ${keys} AND revision>? AND revision<? ` +
  `AND kind=${changeKinds.indexOf('durable')} AND block>=0 ORDER BY revision DESC LIMIT ?`

/** Of places that may stand several times, the newest so many, newest first. */
export function newestOf(places: readonly OperationPosition[], limit: number): OperationPosition[] {
  const once = new Map(places.map((place) => [place.revision, place]))
  return [...once.values()].sort((a, b) => b.revision - a.revision).slice(0, limit)
}

/**
 * The newest durable transactions that changed a key in the range. Changes lie in the order of their keys, and an index by
 * revision would cost each write: so short histories are walked over, and of long ones the end is looked up. The time
 * follows from how many keys there are, however often they changed.
 */
export function newestChanges(
  database: Database,
  range: KeyRange,
  between: RevisionRange,
  limit: number,
): OperationPosition[] {
  const edgeOf = database.query<{ key: string }, string[]>(
    `SELECT key FROM changes WHERE key>? AND key<? ORDER BY key DESC LIMIT 1 OFFSET ${stretchRows}`,
  )
  const ofKey = database.query<OperationPosition, (string | number)[]>(select('key=?'))
  const ofStretch = database.query<OperationPosition, (string | number)[]>(select('key>? AND key<?'))
  let { after, before } = between
  let found = ofKey.all(range.to, after, before, limit)
  // Downwards: names that count up have their newest last, and what is older than those need not be fetched.
  for (let upper = range.to; upper !== range.from;) {
    const edge = edgeOf.get(range.from, upper)?.key ?? range.from
    found.push(...ofStretch.all(edge, upper, after, before, limit), ...ofKey.all(edge, after, before, limit))
    if (found.length >= 2 * limit) {
      found = newestOf(found, limit)
      after = found[limit - 1]?.revision ?? after
    }
    upper = edge
  }
  return newestOf(found, limit)
}
