import type { Clock } from '../../clock/clock.ts'
import { within } from '../../clock/deadline.ts'
import { timeSetLevel } from '../../log/codec/feature-level.ts'
import { payloadsOf } from '../../log/codec/payload-batch.ts'
import { sharedPartOf } from '../../log/codec/shared-part.ts'
import type { CommittedBlock, CommittedLog } from '../../log/committed-log.ts'
import { Durations } from '../../log/durations.ts'
import type { Logger } from '../../logger/logger.ts'
import { type Checkpoint, Checkpoints } from '../checksum.ts'
import { EventRing } from '../event-ring.ts'
import { type ImageHeader, imageSections } from '../image/image.ts'
import type { Section } from '../image/image-file.ts'
import { importImage, replaceView } from '../image/import-image.ts'
import { decodeTransaction, encodeTransaction } from '../operation.ts'
import type { Outcome } from '../recent-ids.ts'
import { idOf, State } from '../state.ts'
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
} from '../store.ts'
import { assertValid } from '../validation.ts'
import { type Address, addressOf } from '../view/address.ts'
import { View } from '../view/view.ts'
import { ExpiryTimer } from './expiry-timer.ts'
import { History } from './history.ts'
import { failLoading, loadState, mismatchedLog } from './load-state.ts'
import { recentEvents } from './recent-events.ts'
import { type RetainedHistory, Retention, type RetentionOptions } from './retention.ts'
import { isRetentionDue } from './retention-schedule.ts'
import { TransactionHistory } from './transaction-history.ts'
import { TransactionReader } from './transaction-reader.ts'
import { Waiters } from './waiters.ts'

export interface ReplicatedStoreOptions {
  log: CommittedLog
  /** The view's database file; made from the log when absent, whose affair it is that this can be done (`openMemberLog`). */
  viewFile: string
  clock: Clock
  logger: Logger
  /** After this a commit whose outcome is not known is answered with Unknown. Default 10 s. */
  commitTimeoutMs?: number
  /** How long a read at a revision not applied here yet waits. Default 3 s. */
  revisionTimeoutMs?: number
  retention?: RetentionOptions
  /** Told before the log delivers anything: from now on this store alone takes a peer's state, see `adopt`. */
  opening?(store: ReplicatedStore): void
  /** Called synchronously when keys with the prefix were loaded or may have changed, before any reader sees that state. */
  observer?: { prefix: string; changed(read: (key: string) => Entry | undefined): void }
  /** Each minute of cluster time, at the same place on every node: to be compared, see ChecksumExchange. */
  checkpointReached?(checkpoint: Checkpoint): void
  /** May replace the author and the message of each transaction. Called synchronously by `commit`. */
  attribute?(transaction: Transaction): Transaction
  /** Told once: the view cannot be written, so this store neither reads nor writes any more. */
  failed?(error: Error): void
}

/** No listing is longer: keeps `LIMIT` within SQLite's integers. */
const maxListed = 2 ** 40
/** Watches are served in this process, by those who keep a cache and events of their own: they are never far behind. */
const ringBounds = { maxEvents: 16_384, maxBytes: 2 ** 24, maxReadBytes: 2 ** 23, maxAge: 5 }
/** A node that catches up lets watches read after this many revisions, before the ring drops their events. */
const revisionsPerTurn = 1024
/** Of the events of before a restart. */
const restoredBounds = { maxOperations: 4096, maxBytes: 2 ** 23 }
const retentionPauseMs = 60_000

/** The Store over a CommittedLog: applies its blocks in order to the state, and keeps a view of it on disk. */
export class ReplicatedStore implements Store {
  readonly #options: ReplicatedStoreOptions
  #state = new State()
  #view: View
  #history: History
  #ring!: EventRing
  /** Blocks applied. */
  #applied = 0
  #timeMs = 0
  #compacted: Revision = 0
  #durableRevision: Revision = 0
  #checkpoints = new Checkpoints()
  /** Of commits asked for here until they are answered, and of applying a run of operations: for metrics. */
  readonly durations = { commit: new Durations(), apply: new Durations() }
  #retention: Retention
  #retentionTimer: ReturnType<typeof setInterval> | undefined
  #retained: { operationsSince: number; atMs: number }
  readonly #waiting = new Map<string, (outcome: Outcome) => void>()
  readonly #waiters = new Waiters(() => this.#failure)
  readonly #expiry: ExpiryTimer
  #failure: StoreError | undefined

  private constructor(options: ReplicatedStoreOptions, view: View) {
    this.#options = options
    this.#view = view
    this.#history = new History(view, options.log)
    this.#retention = this.#newRetention()
    this.#retained = { operationsSince: 0, atMs: options.clock.monotonicMs() }
    this.#expiry = new ExpiryTimer({
      ...options,
      nextMs: () => (this.#failure ? undefined : this.#state.nextExpiryMs()),
      applied: () => this.#applied,
      waiters: this.#waiters,
    })
  }

  static async open(options: ReplicatedStoreOptions): Promise<ReplicatedStore> {
    const { log } = options
    const view = await View.open(options.viewFile, options.logger, () => log.flush())
    const store = new ReplicatedStore(options, view)
    const { applied, revision } = await view.position()
    const { storedLength } = log
    if (applied > storedLength)
      throw mismatchedLog(`the view has applied ${applied} operations, but the log has ${storedLength}`)
    // Both wait for other threads much of their time.
    const [{ after, batches }] = await Promise.all([
      recentEvents(view, new TransactionReader(view, log), revision, restoredBounds),
      store.#restore(),
    ]).catch(failLoading(view))
    store.#ring = new EventRing(after, ringBounds)
    store.#ring.push(batches)
    options.opening?.(store)
    await log.subscribe(store.#applied, (blocks) => store.#deliver(blocks))
    await store.#catchUp()
    store.#retentionTimer = setInterval(() => void store.#retainWhenDue(), retentionPauseMs)
    store.#retentionTimer.unref?.()
    return store
  }

  get revision(): Revision {
    return this.#state.revision
  }

  /** Why this store has stopped for good; undefined while it works, and after an orderly close. */
  get failure(): string | undefined {
    return this.#failure?.code === 'Poisoned' ? this.#failure.message : undefined
  }

  /** Why old history could not be removed at the last attempt. */
  get retentionFailure(): string | undefined {
    return this.#retention.failure
  }

  get compacted(): Revision {
    return this.#compacted
  }

  /** No durable transaction came after this one: who follows the history has nothing to look for. */
  get durableRevision(): Revision {
    return this.#durableRevision
  }

  get watchable(): Revision {
    return this.#ring.compacted
  }

  async commit(requested: Transaction): Promise<Committed> {
    const transaction = this.#options.attribute?.(requested) ?? requested
    this.#assertOpen()
    assertValid(transaction)
    const id = idOf(transaction)
    const applied = new Promise<Outcome>((resolve) => this.#waiting.set(id, resolve))
    const { clock, log, commitTimeoutMs = 10_000 } = this.#options
    const unknown = () => new StoreError('Unknown', `the outcome of transaction ${id} is not known by the deadline`)
    const beginMs = clock.monotonicMs()
    try {
      await log.propose(encodeTransaction(transaction))
      const outcome = await within(commitTimeoutMs, applied, unknown)
      if ('refused' in outcome) throw outcome.refused
      return outcome.committed
    } finally {
      this.#waiting.delete(id)
      this.durations.commit.add(clock.monotonicMs() - beginMs)
    }
  }

  async get(key: string, at?: Revision): Promise<Entry | undefined> {
    this.#assertOpen()
    if (at === undefined) return this.#state.get(key)
    await this.#readable(at)
    return this.#history.get(key, at)
  }

  async list(prefix: string, options: ListOptions = {}): Promise<Listing> {
    this.#assertOpen()
    const { at, limit = maxListed, from = prefix } = options
    if (at === undefined || at === this.#state.revision) return this.#state.list(prefix, options)
    await this.#readable(at)
    return this.#history.list(prefix, from, at, limit)
  }

  compress(key: string, revision: Revision): Entry | undefined {
    return this.#state.compress(key, revision)
  }

  watch(prefix: string, after: Revision): StoreWatch {
    this.#assertOpen()
    return this.#ring.watch(prefix, after)
  }

  async history(key: string, limit = 100): Promise<HistoryItem[]> {
    this.#assertOpen()
    return this.#history.of(key, limit)
  }

  /** Who did what, and when. */
  get past(): TransactionHistory {
    this.#assertOpen()
    return new TransactionHistory(this.#view, new TransactionReader(this.#view, this.#options.log), this.#retention)
  }

  kept(): Promise<RetainedHistory> {
    return this.#retention.kept()
  }

  async barrier(): Promise<Revision> {
    this.#assertOpen()
    const index = await this.#options.log.readIndex()
    await this.#waiters.until(() => this.#applied >= index)
    return this.#state.revision
  }

  /** The state at one moment, and with `history` what was before: see `importImage`. Reading it stops no write. */
  image(history: boolean, about: ImageHeader['about'] = {}): AsyncGenerator<Section> {
    this.#assertOpen()
    const now = () => ({ view: this.#view, entries: this.#state.entries(), applied: this.#applied })
    return imageSections(now, this.#options.log, history, about)
  }

  /**
   * Goes on from a peer's state instead of its own, which lags too far behind; the next block that is delivered is the one
   * after it. No block may be delivered meanwhile. Watches end with Compacted. Resolves with the operations it has applied.
   */
  async adopt(chunks: AsyncIterable<Uint8Array>): Promise<number> {
    const { viewFile, logger, log } = this.#options
    const adopted = `${viewFile}.adopted`
    await importImage(chunks, { viewFile: adopted, logger, as: 'here' })
    await this.#retention.close()
    await this.#view.close()
    await replaceView(viewFile, adopted)
    this.#view = await View.open(viewFile, logger, () => log.flush())
    this.#history = new History(this.#view, log)
    this.#retention = this.#newRetention()
    this.#checkpoints = new Checkpoints()
    await this.#restore()
    this.#ring.compact(this.#state.revision)
    this.#waiters.check()
    return this.#applied
  }

  async close(): Promise<void> {
    if (this.#failure?.code === 'Closed') return
    this.#failure = new StoreError('Closed', 'the store is closed')
    this.#expiry.update()
    clearInterval(this.#retentionTimer)
    this.#waiters.check()
    this.#ring.close()
    await this.#retention.close()
    await this.#view.close()
  }

  /** Without a majority a node starts with what it has: its pods need no quorum. */
  async #catchUp(): Promise<void> {
    try {
      await this.barrier()
    } catch (error) {
      if (!(error instanceof StoreError) || error.code !== 'NoQuorum') throw error
      this.#options.logger.warn('the store opens with a state that may be old', { error: error.message })
    }
  }

  async #restore(): Promise<void> {
    const { state, position } = await loadState(this.#view, this.#options.log)
    this.#state = state
    this.#applied = position.applied
    this.#timeMs = position.timeMs
    this.#compacted = position.compacted
    this.#durableRevision = position.revision
    this.#retention.watchDamage()
    this.#options.observer?.changed((key) => this.#state.get(key))
  }

  #newRetention(): Retention {
    const { log, logger, retention } = this.#options
    return new Retention(this.#view, log, (key) => this.#state.get(key), logger, retention)
  }

  async #deliver(blocks: CommittedBlock[]): Promise<void> {
    for (const remaining = blocks.toReversed(); remaining.length > 0;) {
      try {
        await this.#applySome(remaining)
      } catch (error) {
        this.#view.discardBatch()
        this.stop(`operation ${this.#applied} cannot be applied: ${(error as Error).message}`)
        throw error
      }
      if (remaining.length > 0) await new Promise(setImmediate)
    }
  }

  /** Takes blocks from the end of the list. */
  #applySome(remaining: CommittedBlock[]): Promise<void> {
    const beginMs = this.#options.clock.monotonicMs()
    for (const until = this.revision + revisionsPerTurn; remaining.length > 0 && this.revision < until;) {
      const block = remaining.pop()!
      const checkpoint = this.#checkpoints.before(block.index, block.timeMs, this.#state.checksum)
      if (checkpoint !== undefined) this.#options.checkpointReached?.(checkpoint)
      for (const [slot, payload] of payloadsOf(block, sharedPartOf).entries())
        this.#apply(block, addressOf(block, slot), payload)
      this.#applied = block.index + 1
      this.#timeMs = block.timeMs
    }
    this.#waiters.check()
    this.#expiry.update()
    this.durations.apply.add(this.#options.clock.monotonicMs() - beginMs)
    const { revision, term } = this.#state
    const position = { applied: this.#applied, revision, timeMs: this.#timeMs, term }
    return this.#view.advance(position).catch((error: Error) => this.#poison(error))
  }

  #apply({ timeMs, term, featureLevel }: CommittedBlock, address: Address, payload: Uint8Array): void {
    const { observer } = this.#options
    const transaction = payload.length === 0 ? undefined : decodeTransaction(payload)
    const applied = this.#state.apply(timeMs, term, transaction, featureLevel >= timeSetLevel)
    if (transaction?.class === 'durable') this.#durableRevision = this.#state.revision
    if (observer && transaction?.changes.some(({ key }) => key.startsWith(observer.prefix)))
      observer.changed((key) => this.#state.get(key))
    this.#ring.push(applied.batches)
    this.#view.batch.record({ address, timeMs, sizeBytes: payload.length, transaction, applied }, this.#state)
    this.#retained.operationsSince++
    if (transaction && this.#waiting.size > 0) this.#waiting.get(idOf(transaction))?.(applied.outcome!)
  }

  /** Nothing is read or written here from now on. */
  stop(reason: string): void {
    if (this.#failure !== undefined) return
    this.#failure = new StoreError('Poisoned', reason)
    this.#options.logger.error('the store is stopping', { error: reason })
    this.#waiters.check()
    this.#ring.close()
  }

  /** The view is derived, but a node that cannot write its disk must not go on as if it could. */
  #poison(error: Error): void {
    if (this.#failure !== undefined) return
    this.stop(`the view of the state cannot be written: ${error.message}`)
    this.#options.failed?.(this.#failure!)
  }

  /** Lets keys that are due go now. Failures are left to the next commit or timer. */
  expire(): Promise<void> {
    return this.#expiry.expire()
  }

  async #retainWhenDue(): Promise<void> {
    this.#ring.age()
    const { operationsSince, atMs } = this.#retained
    const elapsedMs = this.#options.clock.monotonicMs() - atMs
    if (isRetentionDue(operationsSince, elapsedMs, this.#retention.needsRetry)) await this.retain()
  }

  /** Removes history that is past its time; done every minute in which there is enough to do. */
  async retain(): Promise<void> {
    this.#retained = { operationsSince: 0, atMs: this.#options.clock.monotonicMs() }
    this.#compacted = (await this.#retention.run(this.#timeMs)) ?? this.#compacted
  }

  async #readable(at: Revision): Promise<void> {
    if (at < this.#compacted) {
      const message = `revision ${at} is older than the history kept, which begins at ${this.#compacted}`
      throw new StoreError('Compacted', message, { compacted: this.#compacted })
    }
    if (at <= this.revision) return
    const refuse = () =>
      new StoreError('FutureRevision', `revision ${at} has not been applied here, the newest is ${this.revision}`)
    await within(
      this.#options.revisionTimeoutMs ?? 3000,
      this.#waiters.until(() => this.revision >= at),
      refuse,
    )
  }

  #assertOpen(): void {
    if (this.#failure !== undefined) throw this.#failure
  }
}
