import type { ErasableLog } from '../../log/committed-log.ts'
import type { Revision, Transaction } from '../store.ts'
import { newestOf } from '../view/newest-changes.ts'
import type { Version } from '../view/operations.ts'
import type { KeyRange, OperationPosition } from '../view/rows.ts'
import type { View } from '../view/view.ts'
import type { Retention } from './retention.ts'
import { type TransactionReader, valueIn } from './transaction-reader.ts'

/** A past transaction, as it was committed. */
export interface PastOperation extends OperationPosition, Omit<Transaction, 'id' | 'preconditions'> {}

/** A key's value at a past revision. */
export interface PastValue {
  /** null: it was absent. */
  value: Uint8Array | null
  /** False if later transient changes of the key were pruned. */
  isWhole: boolean
}

export type Decrypt = (key: string, value: Uint8Array) => Uint8Array

const recentOperations = 8

/**
 * Queries past durable transactions with their authors and causes. The view finds them and the log supplies their
 * contents, so no quorum is needed. Results are undefined for blocks that are no longer retained.
 */
export class TransactionHistory {
  readonly #view: View
  readonly #reader: TransactionReader
  readonly #retention: Retention
  readonly #decrypt: Decrypt
  /** A cache of recently read operations by address: one operation can hold a thousand values. */
  readonly #recent = new Map<number, Promise<PastOperation | undefined>>()

  constructor(view: View, reader: TransactionReader, retention: Retention, decrypt: Decrypt = (_key, value) => value) {
    this.#view = view
    this.#reader = reader
    this.#retention = retention
    this.#decrypt = decrypt
  }

  /** The same history with decrypted values. */
  decryptedBy(decrypt: Decrypt | undefined): TransactionHistory {
    return new TransactionHistory(this.#view, this.#reader, this.#retention, decrypt)
  }

  /**
   * Removes the matching transactions, including refused ones, and all replaced values from this node's files. The current state
   * stays. It can be repeated after an interruption.
   */
  erase(log: ErasableLog, matches: (transaction: Transaction) => boolean): Promise<void> {
    return this.#retention.erase(log, matches)
  }

  /** Writes the batched transactions to the view's file, for a reader that opens the file itself. */
  flush(): Promise<void> {
    return this.#view.flush()
  }

  /** Newest first, before a revision and after another: all, or those that changed a key in the ranges. */
  async before(before: Revision, limit: number, ranges?: readonly KeyRange[], after = 0): Promise<OperationPosition[]> {
    if (ranges === undefined) return this.#view.past('operationsBetween', { after, before }, limit)
    let found: OperationPosition[] = []
    // Query one range at a time, so that the view's thread can write in between.
    for (const range of ranges) {
      const between = { after: found[limit - 1]?.revision ?? after, before }
      const more = await this.#view.past('operationsBetween', between, limit, range)
      if (more.length > 0) found = newestOf([...found, ...more], limit)
    }
    return found
  }

  /** Oldest first. */
  after(revision: Revision, limit: number): Promise<OperationPosition[]> {
    return this.#view.past('operationsAfter', revision, limit)
  }

  /** Includes transient transactions while they are retained. */
  at(revision: Revision): Promise<OperationPosition | undefined> {
    return this.#view.past('operationAt', revision)
  }

  /** The newest transaction at or before this time. */
  until(timeMs: number): Promise<OperationPosition | undefined> {
    return this.#view.past('operationUntil', timeMs)
  }

  /** The oldest retained transaction at or after this revision. */
  first(revision: Revision): Promise<OperationPosition | undefined> {
    return this.#view.past('operationFrom', revision)
  }

  /** The transaction that led to this one: its recorded cause, or else the previous change of the key. */
  behind({ revision, cause }: PastOperation, key: string): Promise<OperationPosition | undefined> {
    return this.#view.past('operationBehind', key, revision, cause)
  }

  /** The keys in the ranges that were changed after one revision and until another, in the order of the ranges. */
  async changedKeys(ranges: readonly KeyRange[], after: Revision, until: Revision, limit: number): Promise<string[]> {
    const keys = new Set<string>()
    for (const range of ranges) {
      if (keys.size >= limit) break
      for (const key of await this.#view.past('changedKeys', range, after, until, limit - keys.size)) keys.add(key)
    }
    return [...keys]
  }

  /** The distinct key prefixes that extend `prefix` by this many slash-terminated segments. */
  prefixesBelow(prefix: string, parts: number): Promise<string[]> {
    return this.#view.past('prefixesBelow', prefix, parts)
  }

  async read({ address, revision, timeMs }: OperationPosition): Promise<PastOperation | undefined> {
    const found = await this.#reader.read(address)
    if (found === undefined) return undefined
    const { id: _id, preconditions: _, ...transaction } = found
    for (const change of transaction.changes) change.value &&= this.#decrypt(change.key, change.value)
    return { ...transaction, address, revision, timeMs }
  }

  /** Undefined when it is no longer kept. */
  async valueAt(key: string, revision: Revision): Promise<PastValue | undefined> {
    return (await this.valuesAt([key], revision))[0]
  }

  /** The same of several keys, which are all read at once. */
  async valuesAt(keys: readonly string[], revision: Revision): Promise<(PastValue | undefined)[]> {
    const versions = await this.#view.past('versionsAt', keys, revision)
    return Promise.all(versions.map((version, at) => this.#valueOf(keys[at]!, version)))
  }

  async #valueOf(key: string, version: Version): Promise<PastValue | undefined> {
    if (version === 'unknown') return undefined
    if (version === 'absent') return { value: null, isWhole: true }
    if ('present' in version) return { value: this.#decrypt(key, version.present), isWhole: true }
    const reading = this.#recent.get(version.address) ?? this.read(version)
    this.#recent.delete(version.address)
    this.#recent.set(version.address, reading)
    if (this.#recent.size > recentOperations) this.#recent.delete(this.#recent.keys().next().value!)
    const operation = await reading
    const value = operation && valueIn(operation, key)
    return value ? { value, isWhole: version.isWhole } : undefined
  }
}
