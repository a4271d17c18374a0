import { maxBatchPayloads, packPayloads } from '../codec/payload-batch.ts'
import type { ProposalOutcome } from '../driver/raft-driver.ts'

interface CommitBatchesOptions {
  /** Appends one entry to the log of this node, which is the leader. */
  append(payload: Uint8Array, mayWait: boolean): Promise<ProposalOutcome>
  /** Calls `seal` when proposals stop arriving, before the log is written. */
  beforeWrite(seal: () => void): void
  /** See `MemberLogOptions`. */
  batchClassOf?(payload: Uint8Array): string | undefined
}

interface OpenBatch {
  payloads: Uint8Array[]
  sizeBytes: number
  mayWait: boolean
  outcome: PromiseWithResolvers<ProposalOutcome>
}

/** Reading one transaction reads its whole block. A larger payload gets a block of its own. */
const maxBatchBytes = 64 * 1024

/** Packs the proposals that would share a write of the log into one entry per class. They share that entry's outcome. */
export class CommitBatches {
  readonly #options: CommitBatchesOptions
  readonly #open = new Map<string | undefined, OpenBatch>()

  constructor(options: CommitBatchesOptions) {
    this.#options = options
  }

  propose(payload: Uint8Array, mayWait: boolean): Promise<ProposalOutcome> {
    const batchClass = this.#options.batchClassOf?.(payload)
    let batch = this.#open.get(batchClass)
    if (batch && (batch.payloads.length === maxBatchPayloads || batch.sizeBytes + payload.length > maxBatchBytes)) {
      this.#append(batch)
      batch = undefined
    }
    if (batch === undefined) {
      batch = { payloads: [], sizeBytes: 0, mayWait, outcome: Promise.withResolvers() }
      this.#open.set(batchClass, batch)
    }
    batch.payloads.push(payload)
    batch.sizeBytes += payload.length
    batch.mayWait &&= mayWait
    this.#options.beforeWrite(this.seal)
    return batch.outcome.promise
  }

  /** Appends the open batches now. */
  readonly seal = (): void => {
    for (const batch of this.#open.values()) this.#append(batch)
    this.#open.clear()
  }

  #append({ payloads, mayWait, outcome }: OpenBatch): void {
    outcome.resolve(this.#options.append(packPayloads(payloads), mayWait))
  }
}
