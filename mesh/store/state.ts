import { SortedMap } from '../sorted-map/sorted-map.ts'
import { StateChecksum } from './checksum.ts'
import { CompressedEntry } from './compressed-entry.ts'
import { compareKeys } from './key-order.ts'
import { type Outcome, RecentIds } from './recent-ids.ts'
import type { StateEntry } from './state-entry.ts'
import {
  type Entry,
  type Listing,
  type ListOptions,
  type Revision,
  StoreError,
  type StoreEvent,
  type Transaction,
} from './store.ts'

/** What one revision changed. */
export interface RevisionBatch {
  revision: Revision
  events: StoreEvent[]
  /** True when keys ended their time to live; false when a transaction wrote them. */
  expiry: boolean
}

/** What applying one operation did: the same on every node. */
export interface Applied {
  batches: RevisionBatch[]
  /** Undefined for an operation without a transaction. */
  outcome?: Outcome
  /** The transaction was applied before: this is the outcome of then. */
  isRepeated?: true
}

/** An applied id and its outcome, kept for a while so that a transaction sent twice is done once. */
export interface RecentId {
  id: Transaction['id']
  outcome: Outcome
}

/** What a view gives back when a node starts again. */
interface RestoredState {
  entries: Iterable<StateEntry>
  recent: Iterable<RecentId>
  revision: Revision
  timeMs: number
  term: number
}

const maxExpiriesPerOperation = 1000
const expiryDigits = 16

/** The replicated state as a function of the operations: deterministic, no I/O, no clock. */
export class State {
  readonly #entries = new Map<string, StateEntry>()
  /** For listings alone: keys have long beginnings in common, so that to find one in a tree costs more than the rest of a write. */
  readonly #order = new SortedMap<string, undefined>(undefined, compareKeys)
  /** Time of expiry in fixed width, then the key: in order of expiry. */
  readonly #expiries = new SortedMap<string, string>()
  readonly #recent = new RecentIds()
  readonly #checksum = new StateChecksum()
  #revision: Revision = 0
  #term = 0
  /** Of the last operation. */
  #timeMs = 0

  get revision(): Revision {
    return this.#revision
  }

  /** The newest term seen: transactions of older ones are refused. */
  get term(): number {
    return this.#term
  }

  /** Of all entries: the same on every node after the same operations. */
  get checksum(): number {
    return this.#checksum.value
  }

  /** Puts back what a view kept, before the first apply. */
  restore(restored: RestoredState): void {
    for (const entry of restored.entries) this.#put(entry)
    for (const { id, outcome } of restored.recent) this.#recent.add(id, outcome)
    this.#revision = restored.revision
    this.#timeMs = restored.timeMs
    this.#term = restored.term
  }

  /**
   * `transaction` is undefined for a leader's empty block; keys expire there too. `maySetTime`: a time before the last one was set on
   * purpose. Keys with a time to live would outlive it by as much, so they all go then.
   */
  apply(timeMs: number, term: number, transaction: Transaction | undefined, maySetTime = false): Applied {
    this.#term = Math.max(this.#term, term)
    const applied: Applied = { batches: [] }
    if (maySetTime && timeMs < this.#timeMs) this.#expire(applied, Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY)
    else this.#expire(applied, timeMs)
    this.#timeMs = timeMs
    if (transaction === undefined) return applied
    const { id } = transaction
    applied.outcome = this.#recent.get(id)
    if (applied.outcome !== undefined) return { ...applied, isRepeated: true }
    applied.outcome = this.#decide(applied, timeMs, transaction)
    this.#recent.add(id, applied.outcome)
    return applied
  }

  get(key: string): StateEntry | undefined {
    return this.#entries.get(key)
  }

  /** See `Store.compress`. It changes how a value is held, and not the state. */
  compress(key: string, revision: Revision): StateEntry | undefined {
    const entry = this.#entries.get(key)
    const compressed = entry?.revision === revision ? CompressedEntry.of(entry) : undefined
    if (compressed) this.#entries.set(key, compressed)
    return compressed
  }

  list(prefix: string, options: ListOptions = {}): Listing {
    const limit = options.limit ?? Number.POSITIVE_INFINITY
    const start = options.from !== undefined && compareKeys(options.from, prefix) > 0 ? options.from : prefix
    const entries: Entry[] = []
    for (const key of this.#order.keys(start)) {
      if (!key.startsWith(prefix)) break
      if (entries.length >= limit) return { entries, revision: this.#revision, next: key }
      entries.push(this.#entries.get(key)!)
    }
    return { entries, revision: this.#revision }
  }

  /** All entries in key order. Entries never change, so later writes do not affect the result. */
  entries(): StateEntry[] {
    return Array.from(this.#order.keys(''), (key) => this.#entries.get(key)!)
  }

  /** The earliest expiry, in cluster time; undefined when nothing expires. */
  nextExpiryMs(): number | undefined {
    const first = this.#expiries.minKey()
    return first === undefined ? undefined : Number(first.slice(0, expiryDigits))
  }

  #decide(applied: Applied, timeMs: number, transaction: Transaction): Outcome {
    const refused = this.#refusal(transaction)
    if (refused !== undefined) return { refused }
    if (transaction.term !== undefined) this.#term = Math.max(this.#term, transaction.term)
    const batch: RevisionBatch = { revision: ++this.#revision, events: [], expiry: false }
    for (const change of transaction.changes) {
      this.#change(batch, timeMs, change.key, change.value, change.ttlMs === undefined ? 0 : timeMs + change.ttlMs)
    }
    applied.batches.push(batch)
    return { committed: { revision: batch.revision, timeMs } }
  }

  #refusal(transaction: Transaction): StoreError | undefined {
    if (transaction.term !== undefined && transaction.term < this.#term) {
      return new StoreError('StaleTerm', `written in term ${transaction.term}, but term ${this.#term} has begun`)
    }
    for (const { key, revision } of transaction.preconditions) {
      const actual = this.#entries.get(key)?.revision ?? 0
      if (actual !== revision) {
        const expected = revision === 0 ? 'to be absent' : `at revision ${revision}`
        const found = actual === 0 ? 'absent' : `at revision ${actual}`
        return new StoreError('PreconditionFailed', `${key} was expected ${expected} but is ${found}`, { key, actual })
      }
    }
    return undefined
  }

  #change(batch: RevisionBatch, timeMs: number, key: string, value: Uint8Array | null, expiresMs: number): void {
    const previous = this.#entries.get(key)
    if (previous === undefined && value === null) return
    const { revision } = batch
    const created = previous?.created ?? revision
    if (previous !== undefined) this.#discount(previous)
    if (value === null) this.#remove(key)
    else this.#put({ key, value, revision, created, expiresMs })
    const previousRevision = previous?.revision ?? 0
    const event = { key, revision, timeMs, value, previous: previous?.value ?? null, previousRevision, created }
    // Events are kept for minutes, and deleting compressed values must not take more memory than they did.
    if (previous instanceof CompressedEntry) Object.defineProperty(event, 'previous', { get: () => previous.value })
    batch.events.push(event)
  }

  #expire(applied: Applied, timeMs: number, maxExpiries = maxExpiriesPerOperation): void {
    const due: string[] = []
    for (const [mark, key] of this.#expiries.entries()) {
      if (Number(mark.slice(0, expiryDigits)) > timeMs || due.length >= maxExpiries) break
      due.push(key)
    }
    if (due.length === 0) return
    const batch: RevisionBatch = { revision: ++this.#revision, events: [], expiry: true }
    for (const key of due) this.#change(batch, timeMs, key, null, 0)
    applied.batches.push(batch)
  }

  #put(entry: StateEntry): void {
    if (!this.#entries.has(entry.key)) this.#order.set(entry.key, undefined)
    this.#entries.set(entry.key, entry)
    this.#checksum.add(entry)
    if (entry.expiresMs > 0) this.#expiries.set(expiryMark(entry), entry.key)
  }

  #remove(key: string): void {
    this.#entries.delete(key)
    this.#order.delete(key)
  }

  /** Of an entry that is replaced or removed. */
  #discount(entry: StateEntry): void {
    this.#checksum.remove(entry)
    if (entry.expiresMs > 0) this.#expiries.delete(expiryMark(entry))
  }
}

export function idOf(transaction: Transaction): string {
  return `${transaction.id.origin} ${transaction.id.counter}`
}

function expiryMark(entry: StateEntry): string {
  return String(Math.ceil(entry.expiresMs)).padStart(expiryDigits, '0') + entry.key
}
