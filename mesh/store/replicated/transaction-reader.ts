import { maxBatchPayloads, payloadsOf } from '../../log/codec/payload-batch.ts'
import type { CommittedLog } from '../../log/committed-log.ts'
import { decodeTransaction } from '../operation.ts'
import type { Transaction } from '../store.ts'
import { type Address, blockOf, blockRangeOf, isCompact, slotOf } from '../view/address.ts'
import type { View } from '../view/view.ts'

/** Blocks that a reader keeps after reading them. */
const maxCachedBlocks = 8
/** Transactions that are read at once. One at a time, each would wait for a turn of a busy event loop. */
const maxReads = 64

/** Reads transactions by address. It caches blocks, so use one reader for one query and then drop it. */
export class TransactionReader {
  readonly #view: View
  readonly #log: CommittedLog
  readonly #blocks = new Map<number, Promise<(Uint8Array | undefined)[]>>()

  constructor(view: View, log: CommittedLog) {
    this.#view = view
    this.#log = log
  }

  /** Undefined if this node does not have the transaction. */
  async read(address: Address): Promise<Transaction | undefined> {
    const payload = await this.payload(address)
    return payload && decodeTransaction(payload)
  }

  /** The same, still encoded. */
  async payload(address: Address): Promise<Uint8Array | undefined> {
    const block = blockOf(address)
    let payloads = this.#blocks.get(block)
    if (payloads === undefined) {
      payloads = this.#payloadsAround(address)
      this.#blocks.set(block, payloads)
      if (this.#blocks.size > maxCachedBlocks) this.#blocks.delete(this.#blocks.keys().next().value!)
    }
    return (await payloads)[slotOf(address)]
  }

  /** The log is asked first, because transactions move into the view before their block is cleared. */
  async #payloadsAround(address: Address): Promise<(Uint8Array | undefined)[]> {
    const block = await this.#log.get(blockOf(address))
    if (block !== undefined) return payloadsOf(block)
    const payloads: Uint8Array[] = []
    if (!isCompact(address)) return payloads
    for (const moved of await this.#view.usage('movedBetween', ...blockRangeOf(address), maxBatchPayloads))
      payloads[slotOf(moved.address)] = moved.payload
    return payloads
  }

  /**
   * Calls `use` for each item with its transaction, in the order of the log. Each block is read once, and few are in memory
   * at a time.
   */
  async readEach<Item extends { address: Address }>(
    items: readonly Item[],
    use: (item: Item, transaction: Transaction | undefined) => void,
  ): Promise<void> {
    const groups = [...Map.groupBy(items, ({ address }) => address)].sort(([a], [b]) => a - b)
    for (let first = 0; first < groups.length; first += maxReads) {
      const page = groups.slice(first, first + maxReads)
      const transactions = await Promise.all(page.map(([address]) => this.read(address)))
      for (const [at, [, group]] of page.entries()) for (const item of group) use(item, transactions[at])
    }
  }
}

/** If a transaction changes a key several times, the last change counts. */
export function valueIn({ changes }: Pick<Transaction, 'changes'>, key: string): Uint8Array | null {
  return changes.findLast((change) => change.key === key)?.value ?? null
}
