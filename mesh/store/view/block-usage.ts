import type { Database } from 'bun:sqlite'
import { compactStorageLevel } from '../../log/codec/feature-level.ts'
import { type Address, addressOf, blockRangeOf } from './address.ts'
import { changeKinds, type ReferenceRow } from './rows.ts'

/** The transactions of some blocks that are to be cleared. */
export interface ClearingPlan {
  /** These are deleted. */
  dropped: Address[]
  /** These are still needed, and move into the view. */
  survivors: Address[]
}

export interface MovedTransaction {
  address: Address
  payload: Uint8Array
}

type Reference = Pick<ReferenceRow, 'key' | 'revision' | 'address'>

interface Usage {
  address: Address
  timeMs: number
  kind: number
  sizeBytes: number
  live: number
  isMoved: number
}

const durable = changeKinds.indexOf('durable')

/** Tracks which transactions of the log's blocks are still needed, in the view's thread. */
export class BlockUsage {
  readonly #database: Database

  constructor(database: Database) {
    this.#database = database
  }

  /**
   * Plans the clearing of blocks after an address, and looks at about `limit` transactions. `next` is undefined at the end.
   * A block with survivors is cleared once it is older than the durable history, or if it is transient and at least half unused.
   */
  planClearing(
    after: Address,
    { transientBeforeMs, durableBeforeMs }: { transientBeforeMs: number; durableBeforeMs: number },
    limit: number,
  ): ClearingPlan & { next?: Address } {
    const nextDead = this.#database.query<{ address: Address }, number[]>(
      'SELECT block AS address FROM blocks INDEXED BY dead WHERE live<=0 AND block>? AND time<? ORDER BY block LIMIT 1',
    )
    const { compactedBlock } = this.#database.query('SELECT compactedBlock FROM position').get() as {
      compactedBlock: Address
    }
    const plan: ClearingPlan = { dropped: [], survivors: [] }
    let next = after
    for (let seen = 0; seen < limit;) {
      const dead = nextDead.get(next, transientBeforeMs)
      if (dead === null) return plan
      const rows = this.#usageAround(dead.address)
      const last = rows.at(-1)!
      const survivors = rows.filter(survives)
      const isOld = last.address <= compactedBlock || last.timeMs < durableBeforeMs
      const isSparse = survivors.every(({ kind }) => kind !== durable) && 2 * bytesOf(survivors) <= bytesOf(rows)
      if (isOld || isSparse) {
        for (const { address } of survivors) plan.survivors.push(address)
        for (const { address, live } of rows) if (live <= 0) plan.dropped.push(address)
      }
      seen += rows.length
      next = last.address
    }
    return { ...plan, next }
  }

  /** Plans the deletion of these transactions, even if the history needs them. */
  planErasure(dropped: Address[]): ClearingPlan {
    const erased = new Set(dropped)
    const blocks = new Set(dropped.map((address) => blockRangeOf(address)[0]))
    const survivors = [...blocks].flatMap((first) => this.#usageAround(first).filter(survives))
    return { dropped, survivors: survivors.map(({ address }) => address).filter((address) => !erased.has(address)) }
  }

  /** The transactions that are stored only in the blocks `[first, end)`, in order. */
  storedIn(first: number, end: number): Address[] {
    const compact = [first, end].map((index) => addressOf({ index, featureLevel: compactStorageLevel }, 0))
    const within = 'WHERE (block>=?1 AND block<?2) OR (block>=?3 AND block<?4)'
    const sql = `SELECT block FROM blocks ${within} UNION SELECT block FROM refs ${within} EXCEPT SELECT block FROM moved ORDER BY 1`
    return this.#database
      .query(sql)
      .values(first, end, ...compact)
      .flat() as Address[]
  }

  storeMoved(transactions: readonly MovedTransaction[]): void {
    const insert = this.#database.query('INSERT OR IGNORE INTO moved(block, payload) VALUES(?, ?)')
    this.#database.transaction(() => {
      for (const { address, payload } of transactions) insert.run(address, payload)
    })()
  }

  movedBetween(first: Address, last: Address, limit: number): MovedTransaction[] {
    const sql = 'SELECT block AS address, payload FROM moved WHERE block BETWEEN ? AND ? ORDER BY block LIMIT ?'
    return this.#database.query(sql).all(first, last, limit) as MovedTransaction[]
  }

  /** The keys whose current value is in one of these transactions. Scans all references. */
  referencesTo(addresses: readonly Address[]): Reference[] {
    const sql =
      'SELECT key, revision, block AS address FROM refs WHERE block IN (SELECT value FROM json_each(?)) ORDER BY block'
    return this.#database.query(sql).all(JSON.stringify(addresses)) as Reference[]
  }

  /** Replaces a reference with the value itself, unless the key has changed meanwhile. */
  storeValue(key: string, address: Address, value: Uint8Array): void {
    const reference = 'FROM refs WHERE key=? AND block=?'
    this.#database.transaction(() => {
      this.#database
        .query(
          `INSERT INTO entries(key, value, revision, created, expires) SELECT key, ?, revision, created, expires ${reference}`,
        )
        .run(value, key, address)
      this.#database.query(`DELETE ${reference}`).run(key, address)
    })()
  }

  /** Sets their size to 0. The rows stay, so that a query by time or for the newest change does not find an earlier transaction instead. */
  markLost(addresses: readonly Address[]): void {
    const sql = 'UPDATE blocks SET size=0 WHERE block IN (SELECT value FROM json_each(?))'
    this.#database.query(sql).run(JSON.stringify(addresses))
  }

  /** Removes the rows of deleted transactions. */
  forget(addresses: readonly Address[]): void {
    const deletions = ['blocks', 'moved'].map((table) => this.#database.query(`DELETE FROM ${table} WHERE block=?`))
    this.#database.transaction(() => {
      for (const deletion of deletions) for (const address of addresses) deletion.run(address)
    })()
  }

  #usageAround(address: Address): Usage[] {
    const sql =
      'SELECT block AS address, time AS timeMs, kind, size AS sizeBytes, live, block IN (SELECT block FROM moved) AS isMoved ' +
      'FROM blocks WHERE block BETWEEN ? AND ? ORDER BY block'
    return this.#database.query(sql).all(...blockRangeOf(address)) as Usage[]
  }
}

const survives = ({ live, isMoved }: Usage): boolean => live > 0 && isMoved === 0

const bytesOf = (rows: readonly Usage[]): number => rows.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)
