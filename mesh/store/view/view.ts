import { WriteBatcher } from '../../batching/write-batcher.ts'
import { copyOf } from '../../log/codec/copy-of.ts'
import type { Logger } from '../../logger/logger.ts'
import { ThreadCalls } from '../../thread/calls.ts'
import { memoryBudget } from '../../thread/memory-budget.ts'
import { startThread } from '../../thread/thread.ts'
import type { StateEntry } from '../state-entry.ts'
import type { Revision } from '../store.ts'
import { ViewBatch } from './batch.ts'
import type { BlockUsage } from './block-usage.ts'
import type { CompactionCursor, CompactionTarget, PruneSlice, RetentionLimits } from './compaction.ts'
import type { ImagePage, ImageRow, ImageTable, ViewImages } from './image-pages.ts'
import type { ViewOperations } from './operations.ts'
import { buffersOf, type PackedBatch } from './packed-batch.ts'
import type {
  ChangeRow,
  EntryPage,
  ExpiryRow,
  RecentRow,
  ReferenceRow,
  RetainedTotals,
  TransactionRow,
  ViewPosition,
} from './rows.ts'

const pageRows = 2000
/** While one write is under way the next one gathers; beyond this the caller has to wait. */
const maxBatchedBytes = memoryBudget.shares.unwrittenView
/** Nobody waits for the view, and a page that many changes touch is written once: this much does not wait. */
const largeBytes = 4 * 1024 * 1024

/** The view database in its Worker: gathers what operations changed and writes it in the background. */
export class View {
  readonly #calls: ThreadCalls
  readonly #syncLog: () => Promise<void>
  /** Record applied transactions here, and then call `advance` in the same turn. */
  batch = new ViewBatch()
  /** The end of `batch`, and how much of it the batcher knows. Undefined while it is empty. */
  #advanced: { position: PackedBatch['position']; weightBytes: number } | undefined
  /** The newest write. Each waits for the one before, and fails if that failed. */
  #written: Promise<void> = Promise.resolve()
  readonly #batcher = new WriteBatcher({ largeBytes, write: () => this.#write() })

  private constructor(calls: ThreadCalls, syncLog: () => Promise<void>) {
    this.#syncLog = syncLog
    this.#calls = calls
  }

  /** `syncLog` makes the applied blocks durable. It runs before each write, because the view refers to them. */
  static async open(file: string, log: Logger, syncLog = async (): Promise<void> => {}): Promise<View> {
    const calls = new ThreadCalls(startThread('mesh/store/view/view.worker.ts'), 'view', log)
    try {
      await calls.call('open', file)
    } catch (error) {
      calls.terminate()
      throw error
    }
    return new View(calls, syncLog)
  }

  position(): Promise<ViewPosition> {
    return this.#calls.call('position')
  }

  /** The entries whose values are stored in the view. */
  async *entries(): AsyncGenerator<StateEntry[]> {
    const pageAfter = (key: string | null) => this.#calls.call<EntryPage>('entriesAfter', key, pageRows)
    for (let coming: Promise<EntryPage> | undefined = pageAfter(null); coming;) {
      const { rows, values }: EntryPage = await coming
      // The thread reads on meanwhile. If that fails, it is heard of in its turn.
      coming = rows.length < pageRows ? undefined : pageAfter(rows.at(-1)!.key)
      coming?.catch(() => {})
      let end = 0
      yield rows.map(({ key, sizeBytes, revision, created, expiresMs }) => {
        end += sizeBytes
        return { key, value: copyOf(values, end - sizeBytes, end), revision, created, expiresMs }
      })
    }
  }

  /** The other entries. */
  async *references(): AsyncGenerator<ReferenceRow[]> {
    for (let after: string | null = null; ;) {
      const rows: ReferenceRow[] = await this.#calls.call('referencesAfter', after, pageRows)
      yield rows
      if (rows.length < pageRows) return
      after = rows.at(-1)!.key
    }
  }

  recent(): Promise<RecentRow[]> {
    return this.#calls.call('recent')
  }

  /** Queues what `batch` has recorded. Resolves at once while there is room, else when a write has made some. */
  async advance(position: PackedBatch['position']): Promise<void> {
    if (this.#batcher.failure !== undefined) {
      this.discardBatch()
      throw this.#batcher.failure
    }
    const { weightBytes } = this.batch
    const addedBytes = weightBytes - (this.#advanced?.weightBytes ?? 0)
    this.#advanced = { position, weightBytes }
    this.#batcher.add(addedBytes)
    if (this.#batcher.waitingBytes > maxBatchedBytes) await this.flush()
  }

  /** Call it if recording fails before `advance`, and record no more. Otherwise the file would get rows beyond its position. */
  discardBatch(): void {
    this.batch = new ViewBatch()
    this.#advanced = undefined
  }

  /** Resolves when all that was added before is written, whatever is added meanwhile. */
  flush(): Promise<void> {
    return this.#batcher.flush()
  }

  async changeAt(key: string, at: Revision): Promise<ChangeRow | undefined> {
    await this.flush()
    return this.#calls.call('changeAt', key, at)
  }

  async changesAt(asked: readonly [key: string, at: Revision][]): Promise<(ChangeRow | undefined)[]> {
    await this.flush()
    return this.#calls.call('changesAt', asked)
  }

  async changesOf(key: string, limit: number): Promise<ChangeRow[]> {
    await this.flush()
    return this.#calls.call('changesOf', key, limit)
  }

  async changesBelow(prefix: string, from: string, at: Revision, limit: number): Promise<ChangeRow[]> {
    await this.flush()
    return this.#calls.call('changesBelow', prefix, from, at, limit)
  }

  /** Transactions that changed something, newest first, before a revision. */
  async newestTransactions(before: Revision, limit: number): Promise<TransactionRow[]> {
    await this.flush()
    return this.#calls.call('newestTransactions', before, limit)
  }

  async expiriesFrom(revision: Revision): Promise<ExpiryRow[]> {
    await this.flush()
    return this.#calls.call('expiriesFrom', revision)
  }

  /** Asks `ViewOperations`. */
  async past<Name extends Exclude<keyof ViewOperations, symbol>>(
    name: Name,
    ...args: Parameters<ViewOperations[Name]>
  ): Promise<ReturnType<ViewOperations[Name]>> {
    await this.flush()
    return this.#calls.call(name, ...args)
  }

  /** Includes the pending batch, without writing it. */
  async kept(): Promise<RetainedTotals> {
    const { durable, transient, sinceMs } = this.batch.totals
    const kept = await this.#written.then(() => this.#calls.call<RetainedTotals>('kept'))
    return { durable: kept.durable + durable, transient: kept.transient + transient, sinceMs: kept.sinceMs ?? sinceMs }
  }

  compactionTarget(limits: RetentionLimits): Promise<CompactionTarget> {
    return this.#calls.call('compactionTarget', limits)
  }

  compactSlice(
    compacted: Revision,
    from: CompactionCursor | undefined,
    limit: number,
  ): Promise<CompactionCursor | undefined> {
    return this.#calls.call('compactSlice', compacted, from, limit)
  }

  pruneTransients(beforeMs: number, skipped: number, limit: number): Promise<PruneSlice> {
    return this.#calls.call('pruneTransients', beforeMs, skipped, limit)
  }

  dropExpiries(beforeMs: number): Promise<void> {
    return this.#calls.call('dropExpiries', beforeMs)
  }

  /** Calls `BlockUsage`, without writing the pending batch. */
  usage<Name extends keyof BlockUsage>(
    name: Name,
    ...args: Parameters<BlockUsage[Name]>
  ): Promise<ReturnType<BlockUsage[Name]>> {
    return this.#calls.call(name, ...args)
  }

  /** What is here at this moment, to be read by `imagePage` while writes go on; ended by `endImage`. */
  beginImage(): Promise<{ image: number; position: ViewPosition }> {
    // Not `flush`, which may also write what is added later.
    return this.#write().then(() => this.#calls.call('beginImage'))
  }

  imagePage(...page: Parameters<ViewImages['imagePage']>): Promise<ImagePage | undefined> {
    return this.#calls.call('imagePage', ...page)
  }

  endImage(image: number): Promise<void> {
    return this.#calls.call('endImage', image)
  }

  importRows(table: ImageTable, rows: ImageRow[]): Promise<void> {
    return this.#calls.call('importRows', table, rows)
  }

  importPosition(position: ViewPosition): Promise<void> {
    return this.#calls.call('importPosition', position)
  }

  /** Resolves when all that was added before survives a power cut. */
  async sync(): Promise<void> {
    await this.flush()
    return this.#calls.call('sync')
  }

  /** Like `sync`, and leaves no replaced value in the files. Throws while an image is being read. */
  async scrub(): Promise<void> {
    await this.flush()
    return this.#calls.call('scrub')
  }

  async close(): Promise<void> {
    await this.flush().catch(() => {})
    await this.#calls.call('close').catch(() => {})
    this.#calls.terminate()
  }

  #write(): Promise<void> {
    if (this.#advanced === undefined) return this.#written
    const packed = this.batch.pack(this.#advanced.position)
    this.discardBatch()
    this.#written = this.#written
      .then(this.#syncLog)
      .then(() => this.#calls.callGiving(buffersOf(packed), 'index', packed))
    return this.#written
  }
}
