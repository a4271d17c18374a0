import type { CommittedLog } from '../../log/committed-log.ts'
import { type Entry, type HistoryItem, type Listing, type Revision, StoreError, type Transaction } from '../store.ts'
import type { ChangeRow } from '../view/rows.ts'
import type { View } from '../view/view.ts'
import { TransactionReader, valueIn } from './transaction-reader.ts'

/** Reads past values: the view's index names the transaction that wrote a key, and that transaction holds the value. */
export class History {
  readonly #view: View
  readonly #log: CommittedLog

  constructor(view: View, log: CommittedLog) {
    this.#view = view
    this.#log = log
  }

  async get(key: string, at: Revision): Promise<Entry | undefined> {
    const change = await this.#view.changeAt(key, at)
    if (change === undefined || change.deleted) return undefined
    return (await this.#read([change], entryOf)).get(change)
  }

  async list(prefix: string, from: string, at: Revision, limit: number): Promise<Listing> {
    const changes = await this.#view.changesBelow(prefix, from, at, limit + 1)
    const listed = changes.slice(0, limit)
    const entries = await this.#read(listed, entryOf)
    return { entries: listed.map((change) => entries.get(change)!), revision: at, next: changes[limit]?.key }
  }

  /** Newest first, as far as their transactions are here. Throws Compacted when none is. */
  async of(key: string, limit: number): Promise<HistoryItem[]> {
    const changes = await this.#view.changesOf(key, limit)
    const written = await this.#read(
      changes.filter(({ address }) => address >= 0),
      itemOf,
    )
    const items = changes.flatMap((change) => (change.address < 0 ? expiryOf(change) : (written.get(change) ?? [])))
    if (items.length === 0 && changes.length > 0) throw noLongerKept(changes[0]!)
    return items
  }

  async #read<T>(
    changes: readonly ChangeRow[],
    convert: (change: ChangeRow, transaction: Transaction | undefined) => T,
  ): Promise<Map<ChangeRow, T>> {
    const results = new Map<ChangeRow, T>()
    const reader = new TransactionReader(this.#view, this.#log)
    await reader.readEach(changes, (change, transaction) => results.set(change, convert(change, transaction)))
    return results
  }
}

function entryOf(change: ChangeRow, transaction: Transaction | undefined): Entry {
  const { key, revision, created, kind } = change
  if (kind === 'pruned')
    throw new StoreError('Compacted', `the transient changes to ${key} after revision ${revision} are no longer kept`)
  if (transaction === undefined) throw noLongerKept(change)
  const value = valueIn(transaction, key)
  if (value === null) throw new Error(`the transaction of revision ${revision} does not hold ${key}`)
  return { key, value, revision, created }
}

function itemOf({ key, revision, timeMs }: ChangeRow, transaction: Transaction | undefined): HistoryItem | undefined {
  if (transaction === undefined) return undefined
  const { author, message, cause } = transaction
  return { revision, timeMs, author, message, cause, value: valueIn(transaction, key) }
}

function expiryOf({ revision, timeMs }: ChangeRow): HistoryItem {
  return { revision, timeMs, author: { user: 'system:expiry', peer: '' }, value: null }
}

function noLongerKept({ revision }: ChangeRow): StoreError {
  return new StoreError('Compacted', `the operation of revision ${revision} is no longer kept`)
}
