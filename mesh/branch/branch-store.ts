import { EventRing } from '../store/event-ring.ts'
import { compareKeys } from '../store/key-order.ts'
import { type RevisionBatch, State } from '../store/state.ts'
import type { StateEntry } from '../store/state-entry.ts'
import {
  type Committed,
  type Entry,
  type HistoryItem,
  type Listing,
  type ListOptions,
  type Revision,
  type Store,
  StoreError,
  type StoreWatch,
  type Transaction,
} from '../store/store.ts'
import { assertValid } from '../store/validation.ts'
import type { Receipt, Step } from './message.ts'

export interface Snapshot {
  entries: StateEntry[]
  revision: Revision
}

/** Passes a transaction to the primary, or a barrier if there is none. Resolves once the result is applied here. */
export type Submit = (transaction?: Transaction) => Promise<Receipt>

const ringBounds = { maxEvents: 4096, maxBytes: 8 * 1024 * 1024 }
const maxReceipts = 4096
const expiry = { author: { user: 'system:expiry', peer: '' } }

export function stateOf(snapshot: Snapshot): State {
  const state = new State()
  state.restore({ ...snapshot, recent: [], timeMs: 0, term: 0 })
  return state
}

export function notWritable(): StoreError {
  return new StoreError('NoQuorum', "the site's branch is being merged or reopened, and nothing was written: try again")
}

export function outcomeUnknown(): StoreError {
  return new StoreError('Unknown', "the site's branch was interrupted, and the write may or may not have been stored")
}

export function overloaded(): StoreError {
  return new StoreError('Overloaded', "too many requests are waiting for the site's branch: try again later")
}

/** A node's copy of one opening. History and reads of earlier revisions reach back as far as the events for watches. */
export class BranchStore implements Store {
  readonly #state: State
  readonly #ring: EventRing
  readonly #submit: Submit
  readonly #origins = new WeakMap<RevisionBatch, Pick<Transaction, 'author' | 'message' | 'cause'>>()
  readonly #disks = new Map<Revision, number>()
  #isClosed = false

  constructor(snapshot: Snapshot, submit: Submit) {
    this.#state = stateOf(snapshot)
    this.#ring = new EventRing(snapshot.revision, ringBounds)
    this.#submit = submit
  }

  get revision(): Revision {
    return this.#state.revision
  }

  get compacted(): Revision {
    return this.#ring.compacted
  }

  get watchable(): Revision {
    return this.#ring.compacted
  }

  get snapshot(): Snapshot {
    return this.#state.list('') as Snapshot
  }

  /** The steps' records must be on this node's disk. */
  apply(steps: readonly Step[]): void {
    for (const { revision, timeMs, transaction } of steps) {
      // Only the primary detects repeated ids: a member that joined later remembers other ones.
      const decided = transaction && { ...transaction, id: { origin: '', counter: revision } }
      const { batches } = this.#state.apply(timeMs, 0, decided)
      if (this.revision !== revision) throw new Error(`step ${revision} of the branch led to revision ${this.revision}`)
      if (decided)
        this.#origins.set(batches[0]!, { author: decided.author, message: decided.message, cause: decided.cause })
      this.#ring.push(batches)
    }
  }

  disksOf(revision: Revision): number | undefined {
    return this.#disks.get(revision)
  }

  async commit(transaction: Transaction): Promise<Committed> {
    this.#assertOpen()
    assertValid(transaction)
    const { revision, timeMs, disks } = await this.#submit(transaction)
    if (disks !== undefined) this.#disks.set(revision, disks)
    if (this.#disks.size > maxReceipts) this.#disks.delete(this.#disks.keys().next().value!)
    return { revision, timeMs }
  }

  async barrier(): Promise<Revision> {
    this.#assertOpen()
    await this.#submit()
    return this.revision
  }

  async get(key: string, at?: Revision): Promise<Entry | undefined> {
    this.#assertOpen()
    const earlier = at === undefined ? undefined : this.#changedSince(at, key)
    return earlier?.has(key) ? earlier.get(key) : this.#state.get(key)
  }

  async list(prefix: string, options: ListOptions = {}): Promise<Listing> {
    this.#assertOpen()
    const { at = this.revision, from = prefix, limit = Number.POSITIVE_INFINITY } = options
    const earlier = this.#changedSince(at, prefix)
    if (earlier.size === 0) return { ...this.#state.list(prefix, options), revision: at }
    const current = this.#state.list(prefix, { from, limit: limit + earlier.size + 1 })
    const entries = current.entries.filter(({ key }) => !earlier.has(key))
    for (const entry of earlier.values()) if (entry && compareKeys(entry.key, from) >= 0) entries.push(entry)
    entries.sort((one, other) => compareKeys(one.key, other.key))
    return { entries: entries.slice(0, limit), revision: at, next: entries[limit]?.key }
  }

  watch(prefix: string, after: Revision): StoreWatch {
    this.#assertOpen()
    return this.#ring.watch(prefix, after)
  }

  async history(key: string, limit = 100): Promise<HistoryItem[]> {
    this.#assertOpen()
    const items = this.#ring
      .after(this.compacted)
      .flatMap((batch) =>
        batch.events
          .filter((event) => event.key === key)
          .map(({ revision, timeMs, value }) => ({ revision, timeMs, value, ...(this.#origins.get(batch) ?? expiry) })),
      )
    return items.reverse().slice(0, limit)
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.#ring.close()
  }

  /** The keys that have changed after a revision, with their entries at that revision. */
  #changedSince(at: Revision, prefix: string): Map<string, Entry | undefined> {
    if (at > this.revision) {
      throw new StoreError('FutureRevision', `revision ${at} has not been applied here, the newest is ${this.revision}`)
    }
    const earlier = new Map<string, Entry | undefined>()
    for (const { key, previous, previousRevision, created } of this.#ring.after(at).flatMap(({ events }) => events)) {
      if (!key.startsWith(prefix) || earlier.has(key)) continue
      earlier.set(key, previous ? { key, value: previous, revision: previousRevision, created } : undefined)
    }
    return earlier
  }

  #assertOpen(): void {
    if (this.#isClosed) throw new StoreError('Closed', "this opening of the site's branch has ended")
  }
}
