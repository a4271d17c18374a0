import type { Database } from 'bun:sqlite'
import type { Revision } from '../store.ts'
import { newestChanges, type RevisionRange } from './newest-changes.ts'
import { changeKinds, type KeyRange, type OperationPosition, type RetainedTotals } from './rows.ts'

const durable = changeKinds.indexOf('durable')
const place = 'revision, time AS timeMs, block AS address'

/**
 * Where a key's value at some revision is stored. `present`: only in the view, with no operation in the log.
 */
export type Version = (OperationPosition & { isWhole: boolean }) | { present: Uint8Array } | 'absent' | 'unknown'

/**
 * Finds durable transactions by key, revision and time. Addresses are ordered by both revision and time, so lookups use
 * binary search.
 */
export class ViewOperations {
  readonly #database: Database

  constructor(database: Database) {
    this.#database = database
  }

  /** Newest first: all, or those that changed a key in the range. */
  operationsBetween(between: RevisionRange, limit: number, range?: KeyRange): OperationPosition[] {
    if (range !== undefined) return newestChanges(this.#database, range, between, limit)
    const first = this.#lastAddress('revision', between.after)
    const last = this.#lastAddress('revision', between.before - 1)
    const sql = `SELECT ${place} FROM blocks WHERE block>? AND block<=? AND revision>0 AND kind=${durable} ORDER BY block DESC LIMIT ?`
    return this.#database.query(sql).all(first, last, limit) as OperationPosition[]
  }

  /** Oldest first. */
  operationsAfter(after: Revision, limit: number): OperationPosition[] {
    const sql = `SELECT ${place} FROM blocks WHERE block>? AND revision>0 AND kind=${durable} ORDER BY block LIMIT ?`
    return this.#database.query(sql).all(this.#lastAddress('revision', after), limit) as OperationPosition[]
  }

  versionsAt(keys: readonly string[], revision: Revision): Version[] {
    const newest = this.#database.query<OperationPosition & { deleted: number; kind: number }, [string, Revision]>(
      `SELECT ${place}, deleted, kind FROM changes WHERE key=? AND revision<=? ORDER BY revision DESC LIMIT 1`,
    )
    return keys.map((key) => {
      const change = newest.get(key, revision)
      if (change === null) return this.#versionBeforeHistory(key, revision)
      if (change.deleted === 1) return 'absent'
      const isWhole = changeKinds[change.kind] !== 'pruned'
      const found = isWhole ? change : this.durableChange(key, revision)
      return found === undefined ? 'unknown' : { ...found, isWhole }
    })
  }

  /** Scans all blocks. `sinceMs` is the time of the oldest block that is not compacted. */
  kept(): RetainedTotals {
    const sql =
      `SELECT total(size*(kind=${durable})) AS durable, total(size*(kind<>${durable})) AS transient, min(time) AS sinceMs ` +
      'FROM blocks WHERE revision>(SELECT compacted FROM position)'
    return this.#database.query(sql).get() as RetainedTotals
  }

  /** The one with this revision, transient ones too as long as they are kept. */
  operationAt(revision: Revision): OperationPosition | undefined {
    const found = this.#placeAt(this.#lastAddress('revision', revision))
    return found?.revision === revision ? found : undefined
  }

  /** The newest retained transaction at or before this time. If cluster time was set back, any one of the matches. */
  operationUntil(timeMs: number): OperationPosition | undefined {
    return this.#placeAt(this.#lastAddress('time', timeMs))
  }

  /** The oldest retained transaction at or after this revision. */
  operationFrom(revision: Revision): OperationPosition | undefined {
    const sql = `SELECT ${place} FROM blocks WHERE block>? AND revision>0 ORDER BY block LIMIT 1`
    const found = this.#database.query(sql).get(this.#lastAddress('revision', revision - 1))
    return (found as OperationPosition | null) ?? undefined
  }

  /** What led to a change: the durable transaction that is its cause, else the one that changed its key before. */
  operationBehind(key: string, revision: Revision, cause: Revision | undefined): OperationPosition | undefined {
    if (cause !== undefined && cause < revision) {
      const sql = `SELECT ${place} FROM blocks WHERE block=? AND kind=${durable}`
      const found = this.#database.query(sql).get(this.operationAt(cause)?.address ?? -1)
      if (found !== null) return found as OperationPosition
    }
    return this.durableChange(key, revision - 1)
  }

  /** The newest durable change of a key until a revision. */
  durableChange(key: string, until: Revision): OperationPosition | undefined {
    const sql = `SELECT ${place} FROM changes WHERE key=? AND revision<=? AND kind=${durable} AND block>=0 ORDER BY revision DESC LIMIT 1`
    return (this.#database.query(sql).get(key, until) as OperationPosition | null) ?? undefined
  }

  /** In order, the keys in a range that durable transactions changed after a revision and until another. */
  changedKeys({ from, to }: KeyRange, after: Revision, until: Revision, limit: number): string[] {
    const sql =
      `SELECT DISTINCT key FROM changes WHERE key>=? AND key<=? AND revision>? AND revision<=? AND kind=${durable} ` +
      'ORDER BY key LIMIT ?'
    const rows = this.#database.query(sql).all(from, to, after, until, limit) as { key: string }[]
    return rows.map(({ key }) => key)
  }

  /**
   * The distinct key prefixes that extend `prefix` by this many slash-terminated segments. Uses index seeks, not a
   * scan.
   */
  prefixesBelow(prefix: string, parts: number): string[] {
    const next = this.#database.query('SELECT key FROM changes WHERE key>=? ORDER BY key LIMIT 1')
    const found: string[] = []
    for (let from = prefix; ;) {
      const key = (next.get(from) as { key: string } | null)?.key
      if (!key?.startsWith(prefix)) return found
      const end = endOfParts(key, prefix.length, parts)
      if (end !== undefined) found.push(key.slice(0, end))
      from = end === undefined ? `${key}\u0001` : rangeBelow(key.slice(0, end)).to
    }
  }

  /** A key that was restored from a snapshot has no change row, although it existed. */
  #versionBeforeHistory(key: string, revision: Revision): Version {
    const original = this.#database
      .query('SELECT value AS present FROM originals WHERE key=?1 AND revision<=?2 AND replaced>?2')
      .get(key, revision)
    if (original !== null) return original as { present: Uint8Array }
    const next = this.#database.query('SELECT created FROM changes WHERE key=? ORDER BY revision LIMIT 1').get(key)
    if (next !== null) return (next as { created: Revision }).created <= revision ? 'unknown' : 'absent'
    const entry = this.#database.query('SELECT value AS present FROM entries WHERE key=?').get(key)
    return (entry as { present: Uint8Array } | null) ?? 'absent'
  }

  #placeAt(address: number): OperationPosition | undefined {
    const sql = `SELECT ${place} FROM blocks WHERE block<=? AND revision>0 ORDER BY block DESC LIMIT 1`
    return (this.#database.query(sql).get(address) as OperationPosition | null) ?? undefined
  }

  /** The highest address up to which no transaction is later than this revision or time. */
  #lastAddress(column: 'revision' | 'time', value: number): number {
    const sql = `SELECT ${column} AS value FROM blocks WHERE block<=? AND revision>0 ORDER BY block DESC LIMIT 1`
    const before = this.#database.query(sql)
    // With min and max in one SELECT, SQLite would scan all blocks.
    const bounds = 'SELECT (SELECT min(block) FROM blocks) AS first, (SELECT max(block) FROM blocks) AS last'
    const { first, last } = this.#database.query(bounds).get() as Record<'first' | 'last', number | null>
    let low = (first ?? 0) - 1
    let high = last ?? -1
    while (low < high) {
      const middle = Math.ceil((low + high) / 2)
      const found = before.get(middle) as { value: number } | null
      if (found === null || found.value <= value) low = middle
      else high = middle - 1
    }
    return low
  }
}

/** Behind the slash that ends the last of so many parts; undefined when there are fewer. */
function endOfParts(key: string, from: number, parts: number): number | undefined {
  let end = from
  for (let part = 0; part < parts; part++) {
    end = key.indexOf('/', end) + 1
    if (end === 0) return undefined
  }
  return end
}

/** The range of all keys with this prefix. */
export function rangeBelow(prefix: string): KeyRange {
  return { from: prefix, to: `${prefix}\u{10ffff}` }
}
