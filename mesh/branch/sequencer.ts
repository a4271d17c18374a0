import type { State } from '../store/state.ts'
import { type Revision, StoreError, type Transaction } from '../store/store.ts'
import type { JournalRecord } from './branch-rules.ts'
import { notWritable, type Snapshot, stateOf } from './branch-store.ts'
import type { Receipt, Step } from './message.ts'
import type { BranchOptions } from './options.ts'
import { revisionsPerOpening } from './revision.ts'

export const defaultMaxJournalBytes = 64_000_000

type SequencerOptions = Pick<BranchOptions, 'rules' | 'maxJournalBytes'>

export function recordsOf(steps: readonly Step[]): JournalRecord[] {
  return steps.flatMap(({ revision, timeMs, data }) => (data ? [{ revision, timeMs, data }] : []))
}

/** Orders an opening's transactions. Its state runs ahead of the disk, so no client reads it. Pure. */
export class Sequencer {
  readonly #options: SequencerOptions
  readonly #state: State
  readonly #lastRevision: Revision
  #timeMs = 0

  constructor(snapshot: Snapshot, options: SequencerOptions) {
    this.#options = options
    this.#state = stateOf(snapshot)
    this.#lastRevision = snapshot.revision - (snapshot.revision % revisionsPerOpening) + revisionsPerOpening - 1
  }

  /** The opening has no revisions left. */
  get isExhausted(): boolean {
    return this.#state.revision >= this.#lastRevision
  }

  hasExpiredKeys(nowMs: number): boolean {
    return !this.isExhausted && (this.#state.nextExpiryMs() ?? Number.POSITIVE_INFINITY) <= nowMs
  }

  /** Returns one result for each transaction. A receipt with a record counts the primary's disk. */
  order(
    transactions: readonly Transaction[],
    nowMs: number,
    journalBytes: number,
  ): { steps: Step[]; results: (Receipt | Error)[] } {
    const timeMs = Math.max(this.#timeMs, nowMs)
    this.#timeMs = timeMs
    const steps: Step[] = []
    let bytes = journalBytes
    const expire = (): void => {
      while (this.hasExpiredKeys(timeMs)) {
        this.#state.apply(timeMs, 0, undefined)
        steps.push({ revision: this.#state.revision, timeMs })
      }
    }
    expire()
    const results = transactions.map((transaction) => {
      const data = this.isExhausted ? notWritable() : this.#record(transaction, bytes)
      if (data instanceof Error) return data
      const applied = this.#state.apply(timeMs, 0, transaction)
      const outcome = applied.outcome!
      if ('refused' in outcome) return outcome.refused
      if (applied.isRepeated) return outcome.committed
      steps.push({ ...outcome.committed, transaction, data })
      bytes += data?.length ?? 0
      expire()
      return { ...outcome.committed, disks: data && 1 }
    })
    return { steps, results }
  }

  #record(transaction: Transaction, journalBytes: number): Uint8Array | Error | undefined {
    const { rules, maxJournalBytes = defaultMaxJournalBytes } = this.#options
    const state = this.#state
    if (transaction.preconditions.some(({ key, revision }) => (state.get(key)?.revision ?? 0) !== revision)) return
    try {
      const record = rules.record(transaction, (key) => state.get(key)?.value)
      if (!record || journalBytes < maxJournalBytes * (record.isRefusable ? 1 : 2)) return record?.data
    } catch (cause) {
      // The cause's message may quote a Secret.
      return new StoreError('Invalid', "this write cannot be recorded on the site's branch", {}, { cause })
    }
    const limit = `${maxJournalBytes / 1e6} MB of unmerged changes`
    return new StoreError('TooLarge', `this site has reached its limit of ${limit}: reconnect it to the cluster`)
  }
}
