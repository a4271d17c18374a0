import type { CommittedLog, ErasableLog } from '../../log/committed-log.ts'
import type { Logger } from '../../logger/logger.ts'
import type { Revision, Transaction } from '../store.ts'
import type { Address } from '../view/address.ts'
import type { ClearingPlan } from '../view/block-usage.ts'
import type { CompactionCursor } from '../view/compaction.ts'
import type { View } from '../view/view.ts'
import { BlockClearing, type CurrentEntry } from './block-clearing.ts'

/** How long what is kept. */
export interface RetentionOptions {
  /** Default 30 days. */
  durableMs?: number
  /** Default 2 GB: the newest durable transactions that come to this are kept, if they are young enough. */
  durableBytes?: number
  /** Default 5 minutes. */
  transientMs?: number
}

/** What a node has of the history, by class, and what it keeps at most. */
export interface RetainedHistory {
  /** Cluster time of its oldest operation; null when there is none. */
  sinceMs: number | null
  durable: { bytes: number; maxBytes: number; maxAgeMs: number }
  transient: { bytes: number; maxAgeMs: number }
}

const defaultRetention: Required<RetentionOptions> = {
  durableMs: 30 * 24 * 3600_000,
  durableBytes: 2_000_000_000,
  transientMs: 5 * 60_000,
}

/** Rows of the view in one short transaction: a few milliseconds of its thread. */
const sliceRows = 500
const clearedAtOnce = 5000

/** Takes old history out of the view and out of this node's copy of the operations; each node does so by itself. */
export class Retention {
  /** Why the last run failed. Undefined if it succeeded. */
  failure: string | undefined
  readonly #view: View
  readonly #log: CommittedLog
  readonly #clearing: BlockClearing
  readonly #limits: Required<RetentionOptions>
  readonly #logger: Logger
  #running: Promise<void> | undefined
  #ending = false

  constructor(view: View, log: CommittedLog, current: CurrentEntry, logger: Logger, options: RetentionOptions = {}) {
    this.#view = view
    this.#log = log
    this.#clearing = new BlockClearing(view, log, current)
    this.#logger = logger
    this.#limits = { ...defaultRetention, ...options }
  }

  get needsRetry(): boolean {
    return this.failure !== undefined || (this.#log.damage?.operations.length ?? 0) > 0
  }

  /** One run at a cluster time; says up to which revision durable history is compacted. A run under way goes on instead. */
  async run(nowMs: number): Promise<Revision | undefined> {
    if (this.#running !== undefined || this.#ending) return undefined
    let compacted: Revision | undefined
    this.#running = (async () => {
      await this.#view.flush()
      compacted = await this.#compact(nowMs)
      await this.#prune(nowMs - this.#limits.transientMs)
      await this.#clear(nowMs)
      await this.#clearing.repair()
    })()
    try {
      await this.#running
      this.failure = undefined
    } catch (error) {
      this.failure = (error as Error).message
      if (!this.#ending) this.#logger.warn('old history could not be removed', { error: this.failure })
    } finally {
      this.#running = undefined
    }
    return compacted
  }

  /** See `TransactionHistory.erase`. It never overlaps with a run, which could move a transaction past the search. */
  erase(log: ErasableLog, matches: (transaction: Transaction) => boolean): Promise<void> {
    return this.#exclusively(() => this.#clearing.erase(log, matches))
  }

  /** From now on, repairs damage as soon as it is found. Call it once the state is in memory. Each run retries what is left. */
  watchDamage(): void {
    const { damage } = this.#log
    if (damage === undefined) return
    damage.onFound = () => {
      this.#exclusively(async () => {
        if (!this.#ending) await this.#clearing.repair()
      }).catch(({ message }: Error) => this.#logger.warn('damaged data could not be repaired', { error: message }))
    }
    if (damage.operations.length > 0) damage.onFound()
  }

  async #exclusively(task: () => Promise<void>): Promise<void> {
    // Whoever started the other run reports its failure.
    while (this.#running !== undefined) await this.#running.catch(() => {})
    this.#running = task()
    try {
      await this.#running
    } finally {
      this.#running = undefined
    }
  }

  /** A walk over all that is kept, in the view's thread. */
  async kept(): Promise<RetainedHistory> {
    const { sinceMs, durable, transient } = await this.#view.kept()
    const { durableMs, durableBytes, transientMs } = this.#limits
    return {
      sinceMs,
      durable: { bytes: durable, maxBytes: durableBytes, maxAgeMs: durableMs },
      transient: { bytes: transient, maxAgeMs: transientMs },
    }
  }

  async close(): Promise<void> {
    this.#ending = true
    await this.#running?.catch(() => {})
  }

  async #compact(nowMs: number): Promise<Revision> {
    const { durableMs, durableBytes } = this.#limits
    const { compacted, isNew } = await this.#view.compactionTarget({ durableBeforeMs: nowMs - durableMs, durableBytes })
    if (!isNew) return compacted
    let cursor: CompactionCursor | undefined
    do {
      cursor = await this.#view.compactSlice(compacted, cursor, sliceRows)
    } while (cursor !== undefined && !this.#ending)
    this.#logger.info('history is compacted', { revision: compacted })
    return compacted
  }

  async #prune(beforeMs: number): Promise<void> {
    let skipped = 0
    for (let isDone = false; !isDone && !this.#ending;) {
      const slice = await this.#view.pruneTransients(beforeMs, skipped, sliceRows)
      skipped = slice.skipped
      isDone = slice.isDone
    }
    await this.#view.dropExpiries(beforeMs)
  }

  async #clear(nowMs: number): Promise<void> {
    const { transientMs, durableMs } = this.#limits
    const ages = { transientBeforeMs: nowMs - transientMs, durableBeforeMs: nowMs - durableMs }
    for (let after: Address | undefined = -1; after !== undefined && !this.#ending;) {
      const plan: ClearingPlan & { next?: Address } = await this.#view.usage('planClearing', after, ages, clearedAtOnce)
      await this.#clearing.clear(plan)
      after = plan.next
    }
  }
}
