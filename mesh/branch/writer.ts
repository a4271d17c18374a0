import type { Transaction } from '../store/store.ts'
import { BranchStore, notWritable, outcomeUnknown, overloaded, type Snapshot, type Submit } from './branch-store.ts'
import type { BranchContext } from './context.ts'
import { entryBytes, pagesOf } from './frame.ts'
import type { Receipt } from './message.ts'
import { Replicas } from './replicas.ts'
import { recordsOf, Sequencer } from './sequencer.ts'

interface Pending extends PromiseWithResolvers<Receipt> {
  transaction: Transaction
  bytes: number
}

interface WriterEvents {
  membersChanged(): void
  /** The opening cannot continue. Without an error, it has only run out of revisions. */
  ended(error?: Error): void
}

const maxPending = 1024
const maxPendingBytes = 32 * 1024 * 1024

/** The primary's write path, one batch at a time: order, sync here, apply, sync on the members, acknowledge. */
export class Writer {
  readonly id: string
  readonly store: BranchStore
  readonly replicas: Replicas
  readonly #context: BranchContext
  readonly #events: WriterEvents
  readonly #sequencer: Sequencer
  readonly #pending: Pending[] = []
  #writing: Promise<void> | undefined
  #isFrozen = false

  constructor(context: BranchContext, id: string, snapshot: Snapshot, events: WriterEvents) {
    this.#context = context
    this.id = id
    this.#events = events
    this.#sequencer = new Sequencer(snapshot, context)
    const submit: Submit = (transaction) => this.#submit(transaction)
    this.store = new BranchStore(snapshot, submit)
    this.replicas = new Replicas(submit, events.membersChanged)
  }

  expire(): void {
    if (!this.#isFrozen && this.#sequencer.hasExpiredKeys(this.#context.clock.nowMs())) this.#writing ??= this.#drain()
  }

  /** Refuses further writes, and waits for the batch that is under way. */
  async freeze(): Promise<void> {
    this.#isFrozen = true
    for (const { reject } of this.#pending.splice(0)) reject(notWritable())
    await this.#writing
  }

  async #submit(transaction?: Transaction): Promise<Receipt> {
    if (this.#isFrozen) throw notWritable()
    // No member is ahead of this store, and the response follows all steps on the member's session.
    if (!transaction) return { revision: this.store.revision, timeMs: 0 }
    const pendingBytes = this.#pending.reduce((sum, { bytes }) => sum + bytes, 0)
    if (this.#pending.length >= maxPending || pendingBytes > maxPendingBytes) throw overloaded()
    const bytes = transaction.changes.reduce((sum, change) => sum + entryBytes(change), 0)
    const pending = { transaction, bytes, ...Promise.withResolvers<Receipt>() }
    this.#pending.push(pending)
    this.#writing ??= this.#drain()
    return pending.promise
  }

  async #drain(): Promise<void> {
    do {
      const [batch = []] = pagesOf(this.#pending, ({ bytes }) => bytes)
      this.#pending.splice(0, batch.length)
      await this.#write(batch).catch((error: Error) => {
        for (const { reject } of batch) reject(outcomeUnknown())
        void this.freeze()
        this.#events.ended(error)
      })
    } while (this.#pending.length > 0)
    this.#writing = undefined
    if (this.#sequencer.isExhausted) this.#events.ended()
  }

  async #write(batch: Pending[]): Promise<void> {
    const { storage, clock, self } = this.#context
    const transactions = batch.map(({ transaction }) => transaction)
    const { steps, results } = this.#sequencer.order(transactions, clock.nowMs(), storage.bytes)
    await storage.append({ id: this.id, primary: self.key, records: recordsOf(steps) })
    this.store.apply(steps)
    for (const page of pagesOf(steps, ({ data }) => data?.length ?? 0))
      this.replicas.send({ type: 'steps', steps: page })
    const copies = await this.replicas.confirm(this.store.revision)
    for (const [index, result] of results.entries()) {
      if (result instanceof Error) batch[index]!.reject(result)
      else batch[index]!.resolve({ ...result, disks: result.disks && result.disks + copies })
    }
  }
}
