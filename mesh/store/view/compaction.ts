import type { Database, Statement } from 'bun:sqlite'
import { syncFile } from '../../hypercore-store/libc.ts'
import type { Revision } from '../store.ts'
import { setBusyTimeout } from './database.ts'
import { changeKinds } from './rows.ts'

/** The position of a scan over the changes. Undefined at the start. */
export interface CompactionCursor {
  key: string
  revision: Revision
}

/** What is kept, in cluster time and bytes. */
export interface RetentionLimits {
  /** Durable transactions older than this are compacted. */
  durableBeforeMs: number
  /** The newest durable transactions that come to this many bytes are kept. */
  durableBytes: number
}

export interface CompactionTarget {
  /** Reads below this revision are refused from now on. */
  compacted: Revision
  /** Whether it is newer than before: then all changes are to be walked over. */
  isNew: boolean
}

export interface PruneSlice {
  /** How many of those looked at stay: the next slice begins behind them. */
  skipped: number
  isDone: boolean
}

const durable = changeKinds.indexOf('durable')
const transient = changeKinds.indexOf('transient')
const pruned = changeKinds.indexOf('pruned')

/** One step forward; the next follows at the next time. */
const maxCompactedBlocks = 20_000

interface Row {
  key: string
  revision: Revision
  time: number
  block: number
  deleted: number
  kind: number
}

/**
 * Removes expired history from the view in short transactions. A version is dropped once a later version of its key has
 * also passed the retention time, so every state since that time stays readable.
 */
export class ViewCompaction {
  readonly #database: Database
  readonly #statements: Record<'after' | 'before' | 'replacing' | 'mark' | 'drop' | 'release', Statement>

  constructor(database: Database) {
    this.#database = database
    const query = (sql: string) => database.query(sql)
    this.#statements = {
      after: query('SELECT revision, time FROM changes WHERE key=? AND revision>? ORDER BY revision LIMIT 1'),
      before: query('SELECT revision, kind FROM changes WHERE key=? AND revision<? ORDER BY revision DESC LIMIT 1'),
      replacing: query(
        `SELECT 1 FROM changes WHERE key=? AND revision>? AND revision<=? AND (kind=${durable} OR deleted=1) LIMIT 1`,
      ),
      mark: query(`UPDATE changes SET kind=${pruned} WHERE key=? AND revision=?`),
      drop: query('DELETE FROM changes WHERE key=? AND revision=?'),
      release: query('UPDATE blocks SET live=live-1 WHERE block=?'),
    }
  }

  /** A slice of the transient changes before a time; `skipped` is the last slice's, at first 0. */
  pruneTransients(beforeMs: number, skipped: number, limit: number): PruneSlice {
    const sql = `SELECT key, revision, time, block, deleted, kind FROM changes WHERE kind=${transient} AND time<? ORDER BY time LIMIT ? OFFSET ?`
    const rows = this.#database.query(sql).all(beforeMs, limit, skipped) as Row[]
    let kept = skipped
    this.#database.transaction(() => {
      for (const row of rows) if (!this.#pruneTransient(row, beforeMs)) kept++
    })()
    return { skipped: kept, isDone: rows.length < limit }
  }

  /** The newest revision that falls out of the limits, which from now on is the compacted one. */
  compactionTarget({ durableBeforeMs, durableBytes }: RetentionLimits): CompactionTarget {
    const { compacted, compactedBlock } = this.#database
      .query('SELECT compacted, compactedBlock FROM position')
      .get() as { compacted: Revision; compactedBlock: number }
    const sum = `SELECT coalesce(sum(size), 0) AS total FROM blocks WHERE kind=${durable} AND block>?`
    let { total } = this.#database.query(sum).get(compactedBlock) as { total: number }
    let target = { revision: compacted, block: compactedBlock }
    const next = `SELECT block, revision, time, size FROM blocks WHERE kind=${durable} AND block>? ORDER BY block LIMIT ${maxCompactedBlocks}`
    for (const row of this.#database.query(next).iterate(compactedBlock) as Iterable<Row & { size: number }>) {
      if (row.time >= durableBeforeMs && total <= durableBytes) break
      total -= row.size
      // A refused transaction has no revision, but takes space for as long as its block is kept.
      if (row.revision > 0) target = { revision: row.revision, block: row.block }
    }
    if (target.revision <= compacted) return { compacted, isNew: false }
    this.#database.query('UPDATE position SET compacted=?, compactedBlock=?').run(target.revision, target.block)
    this.#database.query('DELETE FROM originals WHERE replaced<=?').run(target.revision)
    return { compacted: target.revision, isNew: true }
  }

  /** A slice of all changes in the order of keys. Gives where the next one begins, undefined after the last. */
  compactSlice(compacted: Revision, from: CompactionCursor | undefined, limit: number): CompactionCursor | undefined {
    const { key, revision } = from ?? { key: '', revision: -1 }
    const text =
      'SELECT key, revision, time, block, deleted, kind FROM changes WHERE (key, revision) >= (?, ?) ORDER BY key, revision LIMIT ?'
    const rows = this.#database.query(text).all(key, revision, limit) as Row[]
    const isLast = rows.length < limit
    this.#database.transaction(() => {
      for (const [at, row] of rows.entries()) {
        const next = rows[at + 1]
        if (row.revision > compacted || (next === undefined && !isLast)) continue
        const isSuperseded = next?.key === row.key && next.revision <= compacted && !this.#isLastDurable(row, compacted)
        if (isSuperseded || row.deleted === 1) this.#drop(row)
      }
    })()
    return isLast ? undefined : rows.at(-1)
  }

  /** Expiries at or before a revision are only needed for watches. */
  dropExpiries(beforeMs: number): void {
    this.#database.query('DELETE FROM expiries WHERE time<?').run(beforeMs)
  }

  /** Makes all writes durable. Call it before clearing the blocks that they came from. */
  sync(): void {
    // A checkpoint that a reader holds back may skip the sync of the write-ahead log.
    if (!this.#checkpoint('FULL')) syncFile(`${this.#database.filename}-wal`)
  }

  /** Deletes the originals, rewrites the file and empties its write-ahead log, because all three keep replaced values. */
  scrub(): void {
    this.#database.run('DELETE FROM originals')
    const truncate = () => {
      if (!this.#checkpoint('TRUNCATE')) throw new Error('a snapshot or another program is reading the database')
    }
    truncate()
    this.#database.run('VACUUM')
    truncate()
  }

  /** Returns whether it was complete. */
  #checkpoint(mode: 'FULL' | 'TRUNCATE'): boolean {
    // Image readers run in this thread, so waiting for them would deadlock.
    setBusyTimeout(this.#database, false)
    try {
      return this.#database.query<{ busy: number }, []>(`PRAGMA wal_checkpoint(${mode})`).all()[0]!.busy === 0
    } finally {
      setBusyTimeout(this.#database, true)
    }
  }

  /** Such a row must stay: once the later transient changes are pruned, it is the only record of the key's value. */
  #isLastDurable({ key, revision, kind }: Row, compacted: Revision): boolean {
    return kind === durable && this.#statements.replacing.get(key, revision, compacted) === null
  }

  #pruneTransient(row: Row, beforeMs: number): boolean {
    const { after, before, mark } = this.#statements
    const next = after.get(row.key, row.revision) as Row | null
    const previous = before.get(row.key, row.revision) as Row | null
    if (next === null && row.deleted === 1) return this.#forgetKey(row, previous)
    if (next === null || next.time >= beforeMs) return false
    if (previous?.kind === pruned) {
      this.#drop(row)
      return true
    }
    mark.run(row.key, row.revision)
    this.#release(row)
    return true
  }

  /** Forgets a deleted key, unless a durable version remains that would then appear to be current. */
  #forgetKey(deletion: Row, previous: Row | null): boolean {
    const first = previous?.kind === pruned ? this.#statements.before.get(deletion.key, previous.revision) : previous
    if (first !== null) return false
    if (previous !== null) this.#statements.drop.run(deletion.key, previous.revision)
    this.#drop(deletion)
    return true
  }

  #drop(row: Row): void {
    this.#statements.drop.run(row.key, row.revision)
    if (row.kind !== pruned) this.#release(row)
  }

  #release({ block }: Row): void {
    if (block >= 0) this.#statements.release.run(block)
  }
}
