import { Database } from 'bun:sqlite'
import type { Revision } from '../store.ts'
import {
  type ChangeRow,
  changeKinds,
  type EntryPage,
  type EntryRow,
  type ExpiryRow,
  type RecentRow,
  type ReferenceRow,
  type TransactionRow,
  type ViewPosition,
} from './rows.ts'

/** The file's SQLite user_version. A file with another version cannot be used. */
export const viewVersion = 3

/**
 * The materialised view in its own SQLite file, as a Worker uses it. No fsync of its own: after a crash it is as old as
 * its last checkpoint and catches up from the operations. Whether a damaged one can be made anew is known before: see `LocalState`.
 */
export class ViewDatabase {
  readonly #database: Database

  constructor(file: string) {
    this.#database = open(file)
  }

  position(): ViewPosition {
    return this.#database
      .query('SELECT applied, revision, time AS timeMs, term, compacted FROM position')
      .get() as ViewPosition
  }

  /** A page of the entries whose values are stored here, after a key. */
  entriesAfter(key: string | null, limit: number): EntryPage {
    const columns = 'key, value, revision, created, expires AS expiresMs'
    const where = key === null ? '' : 'WHERE key > ?1'
    const statement = this.#database.query(`SELECT ${columns} FROM entries ${where} ORDER BY key LIMIT ${limit}`)
    const found = (key === null ? statement.all() : statement.all(key)) as EntryRow[]
    const rows = found.map(({ value, ...row }) => ({ ...row, sizeBytes: value.byteLength }))
    return { rows, values: Buffer.concat(found.map(({ value }) => value)) }
  }

  /** A page of the other entries, after a key. */
  referencesAfter(key: string | null, limit: number): ReferenceRow[] {
    const columns = 'key, block AS address, revision, created, expires AS expiresMs'
    const sql = `SELECT ${columns} FROM refs WHERE key${key === null ? '>=' : '>'}? ORDER BY key LIMIT ?`
    return this.#database.query(sql).all(key ?? '', limit) as ReferenceRow[]
  }

  recent(): RecentRow[] {
    return this.#database
      .query('SELECT id, revision, time AS timeMs, refusal FROM recent ORDER BY position')
      .all() as RecentRow[]
  }

  /** The newest change of a key at or before a revision. */
  changeAt(key: string, at: Revision): ChangeRow | undefined {
    const sql = `SELECT ${changeColumns} FROM changes WHERE key=? AND revision<=? ORDER BY revision DESC LIMIT 1`
    return rowToChange(this.#database.query(sql).get(key, at))
  }

  changesAt(asked: readonly [key: string, at: Revision][]): (ChangeRow | undefined)[] {
    return asked.map(([key, at]) => this.changeAt(key, at))
  }

  /** A key's changes that are kept, newest first. */
  changesOf(key: string, limit: number): ChangeRow[] {
    const sql = `SELECT ${changeColumns} FROM changes WHERE key=? AND kind<2 ORDER BY revision DESC LIMIT ?`
    return this.#database.query(sql).all(key, limit).map(rowToChange) as ChangeRow[]
  }

  /**
   * The change that was current at a revision, for each key that had the prefix then, in key order starting at `from`.
   */
  changesBelow(prefix: string, from: string, at: Revision, limit: number): ChangeRow[] {
    const sql =
      `SELECT ${changeColumns} FROM changes AS outer WHERE key>=?1 AND substr(key, 1, ?2)=?3 AND deleted=0 AND revision=` +
      '(SELECT max(revision) FROM changes WHERE key=outer.key AND revision<=?4) ORDER BY key LIMIT ?5'
    const start = Buffer.compare(Buffer.from(from), Buffer.from(prefix)) > 0 ? from : prefix
    const rows = this.#database.query(sql).all(start, [...prefix].length, prefix, at, limit)
    return rows.map(rowToChange) as ChangeRow[]
  }

  /** The transactions before a revision that changed something, newest first. */
  newestTransactions(before: Revision, limit: number): TransactionRow[] {
    const sql =
      'SELECT block AS address, revision, time AS timeMs, kind, size AS sizeBytes, live FROM blocks WHERE revision>0 AND ' +
      'revision<? ORDER BY block DESC LIMIT ?'
    const rows = this.#database.query(sql).all(before, limit) as (Omit<TransactionRow, 'kind'> & { kind: number })[]
    return rows.map((row) => ({ ...row, kind: changeKinds[row.kind]! }))
  }

  expiriesFrom(revision: Revision): ExpiryRow[] {
    const sql = 'SELECT revision, time AS timeMs, keys FROM expiries WHERE revision>=? ORDER BY revision'
    const rows = this.#database.query(sql).all(revision) as (Omit<ExpiryRow, 'keys'> & { keys: string })[]
    return rows.map((row) => ({ ...row, keys: JSON.parse(row.keys) }))
  }

  /** For what else works on the same file in this thread. */
  get database(): Database {
    return this.#database
  }

  close(): void {
    this.#database.close()
  }
}

const changeColumns = 'key, revision, created, time AS timeMs, block AS address, deleted, kind'

function rowToChange(row: unknown): ChangeRow | undefined {
  if (row === null) return undefined
  const change = row as Omit<ChangeRow, 'deleted' | 'kind'> & { deleted: number; kind: number }
  return { ...change, deleted: change.deleted === 1, kind: changeKinds[change.kind]! }
}

/** How long a thread waits for other users' locks on the file. */
const lockPatienceMs = 60_000
/** SQLite's write-ahead log usually has 4 MB. It grows during a burst or a long read, and would keep that size until a restart. */
const keptLogBytes = 16 * 2 ** 20

export function setBusyTimeout(database: Database, waits: boolean): void {
  database.run(`PRAGMA busy_timeout=${waits ? lockPatienceMs : 0}`)
}

function open(file: string): Database {
  const database = new Database(file, { create: true })
  try {
    // A running snapshot or an operator's sqlite3 session must not make the store fail.
    setBusyTimeout(database, true)
    database.run('PRAGMA journal_mode=WAL')
    database.run(`PRAGMA journal_size_limit=${keptLogBytes}`)
    // NORMAL syncs at checkpoints only: enough for the file to stay well formed after a power cut.
    database.run('PRAGMA synchronous=NORMAL')
    const { user_version: version } = database.query('PRAGMA user_version').get() as { user_version: number }
    if (version === 0) create(database)
    else if (version !== viewVersion)
      throw new Error(`the view has version ${version}, this build supports ${viewVersion}`)
    addCompactTables(database)
    addOriginals(database)
    return database
  } catch (error) {
    database.close()
    throw error
  }
}

/** The view of an earlier release may lack these tables. */
function addCompactTables(database: Database): void {
  database.transaction(() => {
    database.run(
      'CREATE TABLE IF NOT EXISTS refs(key TEXT PRIMARY KEY, block INT NOT NULL, revision INT NOT NULL, ' +
        'created INT NOT NULL, expires INT NOT NULL) WITHOUT ROWID',
    )
    database.run('CREATE TABLE IF NOT EXISTS moved(block INTEGER PRIMARY KEY, payload BLOB NOT NULL)')
  })()
}

/** Values that came with an image, and so are in no transaction, after their key has changed. */
function addOriginals(database: Database): void {
  database.run(
    'CREATE TABLE IF NOT EXISTS originals(key TEXT PRIMARY KEY, value BLOB NOT NULL, revision INT NOT NULL, replaced INT NOT NULL)',
  )
}

function create(database: Database): void {
  database.transaction(() => {
    // This table has row ids, because storing values in the key B-tree triples the cost of a write. Older files without
    // row ids still work.
    database.run(
      'CREATE TABLE entries(key TEXT PRIMARY KEY, value BLOB NOT NULL, revision INT NOT NULL, created INT NOT NULL, ' +
        'expires INT NOT NULL)',
    )
    database.run(
      'CREATE TABLE changes(key TEXT NOT NULL, revision INT NOT NULL, created INT NOT NULL, time INT NOT NULL, ' +
        'block INT NOT NULL, deleted INT NOT NULL, kind INT NOT NULL, PRIMARY KEY(key, revision)) WITHOUT ROWID',
    )
    database.run('CREATE INDEX transients ON changes(time) WHERE kind=1')
    database.run(
      'CREATE TABLE blocks(block INTEGER PRIMARY KEY, revision INT NOT NULL, time REAL NOT NULL, kind INT NOT NULL, ' +
        'size INT NOT NULL, live INT NOT NULL)',
    )
    database.run('CREATE INDEX dead ON blocks(block) WHERE live<=0')
    database.run('CREATE TABLE expiries(revision INTEGER PRIMARY KEY, time REAL NOT NULL, keys TEXT NOT NULL)')
    database.run(
      'CREATE TABLE recent(position INTEGER PRIMARY KEY, id TEXT NOT NULL, revision INT NOT NULL, ' +
        'time INT NOT NULL, refusal TEXT NOT NULL)',
    )
    database.run(
      'CREATE TABLE position(applied INT, revision INT, time REAL, term INT, compacted INT, compactedBlock INT)',
    )
    database.run('INSERT INTO position VALUES(0, 0, 0, 0, 0, -1)')
    database.run(`PRAGMA user_version=${viewVersion}`)
  })()
}
