/** Main without Raft, which has its own simulator: one store, and a copy on each node that follows it over a line. */
import type { Clock } from '../../../../../../mesh/clock/clock.ts'
import { EventRing } from '../../../../../../mesh/store/event-ring.ts'
import type { RevisionBatch } from '../../../../../../mesh/store/state.ts'
import {
  type Committed,
  type ListOptions,
  type Revision,
  type Store,
  StoreError,
  type StoreEvent,
  type Transaction,
} from '../../../../../../mesh/store/store.ts'
import { MemoryStore } from '../../../../../../mesh/store/test/memory.ts'

export const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms))

export class MainStore extends MemoryStore {
  /** The batch of revision `n` is at index `n - 1`. */
  readonly batches: RevisionBatch[] = []
  readonly listeners = new Set<(transaction: Transaction, events: StoreEvent[]) => void>()
  readonly #newest = new Map<string, StoreEvent>()

  constructor(private readonly clock: Clock) {
    super({ clock })
  }

  override commit(transaction: Transaction): Promise<Committed> {
    const committed = super.commit(transaction)
    const { revision } = this
    if (revision === this.batches.length) return committed
    const events = transaction.changes.map(({ key, value }) => {
      const { value: previous = null, revision: previousRevision = 0, created = revision } = this.#newest.get(key) ?? {}
      const event = { key, value, revision, previous, previousRevision, created, timeMs: this.clock.monotonicMs() }
      if (value) this.#newest.set(key, event)
      else this.#newest.delete(key)
      return event
    })
    this.batches.push({ revision, events, expiry: false })
    for (const listener of this.listeners) listener(transaction, events)
    return committed
  }
}

export interface Line {
  isUp(): boolean
  latencyMs: number
  /** Runs the work in the process at the line's end. */
  deliver(work: () => void): void
}

const timeoutMs = 5000

/** One process's copy of main. */
export class MainCopy implements Store {
  readonly compacted = 0
  readonly watchable: Revision
  readonly #ring: EventRing
  #isFetching = false

  constructor(
    private readonly main: MainStore,
    private readonly line: Line,
    public revision: Revision,
  ) {
    this.watchable = revision
    this.#ring = new EventRing(revision, { maxEvents: Infinity, maxBytes: Infinity })
    main.listeners.add(this.fetch)
    this.fetch()
  }

  /** Catches up after the line's latency, if the line is up. */
  readonly fetch = (): void => {
    if (this.#isFetching || !this.line.isUp()) return
    this.#isFetching = true
    const arrive = () => {
      this.#isFetching = false
      if (this.line.isUp()) this.advance(this.main.revision)
    }
    this.line.deliver(() => setTimeout(arrive, this.line.latencyMs))
  }

  advance(revision: Revision): void {
    const batches = this.main.batches.slice(this.revision, revision)
    this.revision += batches.length
    this.#ring.push(batches)
  }

  commit = (transaction: Transaction) => this.#call(() => this.main.commit(transaction))
  barrier = () => this.#call(() => this.main.barrier())
  get = (key: string, at = this.revision) => this.main.get(key, at)
  list = (prefix: string, options?: ListOptions) => this.main.list(prefix, { at: this.revision, ...options })
  watch = (prefix: string, after: Revision) => this.#ring.watch(prefix, after)
  history = async (key: string) => (await this.main.history(key)).filter(({ revision }) => revision <= this.revision)

  async close(): Promise<void> {
    this.main.listeners.delete(this.fetch)
    this.#ring.close()
  }

  async #call<T>(run: () => Promise<T>): Promise<T> {
    await this.#cross('NoQuorum')
    try {
      return await run()
    } finally {
      await this.#cross('Unknown')
      this.advance(this.main.revision)
    }
  }

  async #cross(code: 'NoQuorum' | 'Unknown'): Promise<void> {
    if (this.line.isUp()) await sleep(this.line.latencyMs)
    if (this.line.isUp()) return
    await sleep(timeoutMs)
    throw new StoreError(code, 'the line is down')
  }
}
