import { Database } from 'bun:sqlite'
import { existsSync } from 'node:fs'
import { rename, rm } from 'node:fs/promises'
import type { Logger } from '../../logger/logger.ts'
import { encodeImage } from '../image/image-file.ts'
import { importImage } from '../image/import-image.ts'
import { type Address, blockOf } from '../view/address.ts'
import { viewVersion } from '../view/database.ts'
import type { ReplicatedStore } from './replicated.ts'

const damagedCodes = ['SQLITE_CORRUPT', 'SQLITE_NOTADB']
/** A row of `#look`. */
type Found = { version: number; integrity_check: string; applied: number; revision: number }

/** History that comes along with an adopted state. */
const maxWantedBytes = 64 * 1024 * 1024
const isInLog = 'block NOT IN (SELECT block FROM moved)'

/**
 * This node's state as other nodes take it, and as it takes theirs: before its store is open the view's file alone, then
 * the store (`store` is set while it opens).
 */
export class LocalState {
  store: ReplicatedStore | undefined
  readonly #onSetAside: (() => Promise<void>) | undefined
  readonly #viewFile: string
  readonly #logger: Logger
  /** All pages have been looked at: before the store is open nobody writes there but `adopt`. */
  #isSound = false

  constructor(viewFile: string, logger: Logger, onSetAside?: () => Promise<void>) {
    this.#onSetAside = onSetAside
    this.#viewFile = viewFile
    this.#logger = logger
  }

  /** Undefined while there is no store. */
  image(): AsyncGenerator<Uint8Array> | undefined {
    return this.store && encodeImage(this.store.image(true))
  }

  /** Resolves with the number of operations that the state has applied, once it is this node's own, durably. */
  async adopt(chunks: AsyncIterable<Uint8Array>, minApplied?: number): Promise<number> {
    if (this.store !== undefined) return this.store.adopt(chunks)
    const { position } = await importImage(chunks, {
      viewFile: this.#viewFile,
      logger: this.#logger,
      as: 'here',
      minApplied,
    })
    return position.applied
  }

  /**
   * Operations that the state has applied; undefined when there is none. One that is damaged, or of another version, is none either:
   * its file is set aside as `.damaged`, the newest only, where a person may look at it. The whole file is read for that, once.
   * Called before the store is open.
   */
  async applied(): Promise<number | undefined> {
    if (!existsSync(this.#viewFile)) return undefined
    try {
      const { applied, revision, version } = this.#look()
      // Stopped while it was made, or before it had anything.
      if (version === 0 || (version === viewVersion && revision === 0 && applied === 0)) return undefined
      if (version === viewVersion) return applied
      await this.setAside(`it has version ${version}, this build supports ${viewVersion}`)
    } catch (error) {
      const { code = '', message } = error as { code?: string; message: string }
      if (!damagedCodes.includes(code)) throw new Error(`${this.#viewFile} cannot be read: ${message}`)
      await this.setAside(message)
    }
    return undefined
  }

  /** The blocks that hold current values. */
  async required(): Promise<number[]> {
    // A file of an earlier release does not have the table.
    if (this.#read("SELECT 1 FROM sqlite_schema WHERE name='refs'").length === 0) return []
    const rows = this.#read<{ address: Address }>(`SELECT block AS address FROM refs WHERE ${isInLog}`)
    return [...new Set(rows.map(({ address }) => blockOf(address)))]
  }

  /** Blocks that history shows, the newest first, as many as a joining node should wait for. */
  async wanted(): Promise<number[]> {
    const rows = this.#read<{ address: Address; size: number; live: number }>(
      `SELECT block AS address, size, live FROM blocks WHERE ${isInLog} ORDER BY block DESC LIMIT 200000`,
    )
    const blocks: number[] = []
    let leftBytes = maxWantedBytes
    for (const [block, transactions] of Map.groupBy(rows, ({ address }) => blockOf(address))) {
      // A size of 0 means that the peer has lost the transaction.
      if (transactions.every(({ live, size }) => live <= 0 || size === 0)) continue
      for (const { size } of transactions) leftBytes -= size
      if (leftBytes < 0) break
      blocks.push(block)
    }
    return blocks
  }

  /** Throws an error with one of `damagedCodes` when a page of the file is not what it should be. */
  #look(): Pick<Found, 'version' | 'applied' | 'revision'> {
    const database = new Database(this.#viewFile, { readonly: true })
    try {
      const { version } = database.query('SELECT user_version AS version FROM pragma_user_version').get() as Found
      if (version !== viewVersion) return { applied: 0, revision: 0, version }
      if (!this.#isSound) {
        // `quick_check` misses an index that disagrees with its table, which makes later writes fail.
        const { integrity_check: found } = database.query('PRAGMA integrity_check(1)').get() as Found
        if (found !== 'ok') throw Object.assign(new Error(found), { code: 'SQLITE_CORRUPT' })
        this.#isSound = true
      }
      return { ...(database.query('SELECT applied, revision FROM position').get() as Found), version }
    } finally {
      database.close()
    }
  }

  /** Closes the store, if it is open. The Raft log is not touched, so the node keeps its votes. */
  async setAside(reason: string): Promise<void> {
    await this.store?.close()
    const kept = `${this.#viewFile}.damaged`
    for (const suffix of ['-wal', '-shm', '']) {
      await rm(kept + suffix, { force: true })
      if (existsSync(this.#viewFile + suffix)) await rename(this.#viewFile + suffix, kept + suffix)
    }
    this.#logger.error('the state on this disk is damaged: its file is set aside', { reason, file: kept })
    await this.#onSetAside?.()
  }

  #read<Row>(sql: string): Row[] {
    if (!existsSync(this.#viewFile)) return []
    const database = new Database(this.#viewFile, { readonly: true })
    try {
      return database.query(sql).all() as Row[]
    } finally {
      database.close()
    }
  }
}
