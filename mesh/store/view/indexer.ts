import type { Database } from 'bun:sqlite'
import { maxRecentIds } from '../recent-ids.ts'
import type { Revision } from '../store.ts'
import { isCompact } from './address.ts'
import {
  numbersPerChange,
  numbersPerOutcome,
  numbersPerTransaction,
  type PackedBatch,
  unpackCopies,
  unpackTexts,
} from './packed-batch.ts'
import { changeKinds } from './rows.ts'

const durable = changeKinds.indexOf('durable')

/** Writes batches into the view's tables, in the view's thread. */
export class ViewIndexer {
  readonly #database: Database

  constructor(database: Database) {
    this.#database = database
  }

  index(batch: PackedBatch): void {
    const database = this.#database
    const { applied, revision, timeMs, term } = batch.position
    // Immediate, because a transaction that reads first fails at another program's lock instead of waiting.
    database
      .transaction(() => {
        this.#indexChanges(batch)
        this.#indexTransactions(batch.transactions)
        this.#indexOutcomes(batch.outcomes)
        const expiry = database.query('INSERT OR REPLACE INTO expiries(revision, time, keys) VALUES(?, ?, ?)')
        for (const row of batch.expiries) expiry.run(row.revision, row.timeMs, JSON.stringify(row.keys))
        database.query('UPDATE position SET applied=?, revision=?, time=?, term=?').run(applied, revision, timeMs, term)
      })
      .immediate()
  }

  #indexChanges({ changes, ...batch }: PackedBatch): void {
    const query = (sql: string) => this.#database.query(sql)
    const change = query(
      'INSERT OR REPLACE INTO changes(key, revision, created, time, block, deleted, kind) VALUES(?, ?, ?, ?, ?, ?, ?)',
    )
    const update = 'ON CONFLICT(key) DO UPDATE SET revision=?3, created=?4, expires=?5'
    const copy = query(
      `INSERT INTO entries(key, value, revision, created, expires) VALUES(?, ?, ?, ?, ?) ${update}, value=?2`,
    )
    const refer = query(
      `INSERT INTO refs(key, block, revision, created, expires) VALUES(?, ?, ?, ?, ?) ${update}, block=?2`,
    )
    const [dropCopy, dropReference] = [query('DELETE FROM entries WHERE key=?'), query('DELETE FROM refs WHERE key=?')]
    const keepOriginal = query(
      'INSERT OR REPLACE INTO originals(key, value, revision, replaced) SELECT key, value, revision, ?2 FROM entries ' +
        'WHERE key=?1 AND NOT EXISTS (SELECT 1 FROM changes WHERE key=?1)',
    )
    const hasCopies = query('SELECT 1 FROM entries LIMIT 1').get() !== null
    const keys = unpackTexts(batch.keys)
    const copies = unpackCopies(batch.copies)
    // In key order each page is visited once, so a small page cache is enough.
    const order = Uint32Array.from(keys.keys()).sort((a, b) =>
      keys[a] === keys[b] ? a - b : keys[a]! < keys[b]! ? -1 : 1,
    )
    for (const [rank, place] of order.entries()) {
      const key = keys[place]!
      const field = (offset: number): number => changes[place * numbersPerChange + offset]!
      const [revision, created, address, deleted, expiresMs] = [field(0), field(1), field(3), field(4), field(6)]
      if (hasCopies && created !== revision && field(5) === durable) keepOriginal.run(key, revision)
      // An expiry has the same class as the change that it expires.
      change.run(
        key,
        revision,
        created,
        field(2),
        address,
        deleted,
        address < 0 ? this.#kindBefore(key, revision) : field(5),
      )
      if (rank + 1 < order.length && keys[order[rank + 1]!] === key) continue
      if (hasCopies && (deleted || isCompact(address))) dropCopy.run(key)
      if (deleted) dropReference.run(key)
      else if (isCompact(address)) refer.run(key, address, revision, created, expiresMs)
      else copy.run(key, copies.get(key)!, revision, created, expiresMs)
    }
  }

  #indexTransactions(rows: Float64Array): void {
    const insert = this.#database.query(
      'INSERT OR REPLACE INTO blocks(block, revision, time, kind, size, live) VALUES(?, ?, ?, ?, ?, ?)',
    )
    for (let at = 0; at < rows.length; at += numbersPerTransaction)
      insert.run(rows[at]!, rows[at + 1]!, rows[at + 2]!, rows[at + 3]!, rows[at + 4]!, rows[at + 5]!)
  }

  #indexOutcomes({ numbers, ...texts }: PackedBatch['outcomes']): void {
    const [ids, refusals] = [unpackTexts(texts.ids), unpackTexts(texts.refusals)]
    // Deleting first lets the new rows reuse the same pages.
    this.#database
      .query('DELETE FROM recent WHERE position <= (SELECT max(position) FROM recent) - ?')
      .run(maxRecentIds - ids.length)
    const insert = this.#database.query('INSERT INTO recent(id, revision, time, refusal) VALUES(?, ?, ?, ?)')
    for (const [at, id] of ids.entries())
      insert.run(id, numbers[at * numbersPerOutcome]!, numbers[at * numbersPerOutcome + 1]!, refusals[at]!)
  }

  #kindBefore(key: string, revision: Revision): number {
    const sql = 'SELECT kind FROM changes WHERE key=? AND revision<? ORDER BY revision DESC LIMIT 1'
    const before = this.#database.query(sql).get(key, revision) as { kind: number } | null
    return before === null || before.kind === 0 ? 0 : 1
  }
}
