import { payloadsOf } from '../../log/codec/payload-batch.ts'
import type { CommittedLog, ErasableLog } from '../../log/committed-log.ts'
import { decodeTransaction } from '../operation.ts'
import type { Transaction } from '../store.ts'
import { type Address, addressOf, blockOf } from '../view/address.ts'
import type { ClearingPlan, MovedTransaction } from '../view/block-usage.ts'
import type { View } from '../view/view.ts'
import { TransactionReader, valueIn } from './transaction-reader.ts'

/** Transactions in one message to or from the view's thread. Each is part of a batch, so it has at most 64 KiB. */
const pageRows = 128

/** Deletes transactions from this node's log, and first saves in the view what their blocks hold besides. One call at a time. */
export class BlockClearing {
  readonly #view: View
  readonly #log: CommittedLog

  constructor(view: View, log: CommittedLog) {
    this.#view = view
    this.#log = log
  }

  /** The rows are removed last, so an interrupted plan is found again. */
  async clear(plan: ClearingPlan): Promise<void> {
    // The newest block stays in the log, and its rows here, until there is a newer one.
    const isClearable = (address: Address): boolean => blockOf(address) < this.#log.length - 1
    const [dropped, survivors] = [plan.dropped.filter(isClearable), plan.survivors.filter(isClearable)]
    if (dropped.length === 0) return
    await this.#save({ dropped, survivors })
    // The view must be durable first, because it cannot be rebuilt without the blocks.
    await this.#view.sync()
    await this.#log.clear(rangesOf(dropped.map(blockOf)))
    await this.#view.usage('forget', dropped)
  }

  /** See `TransactionHistory.erase`. */
  async erase(log: ErasableLog, matches: (transaction: Transaction) => boolean): Promise<void> {
    const isErased = (payload: Uint8Array): boolean => payload.length > 0 && matches(decodeTransaction(payload))
    const dropped = await this.#findMoved(isErased)
    const blocks = await log.find((block) => {
      const found = payloadsOf(block).flatMap((payload, slot) => (isErased(payload) ? addressOf(block, slot) : []))
      dropped.push(...found)
      return found.length > 0
    })
    await this.#view.flush()
    // The view knows the survivors only of applied blocks, and the log never clears its newest block.
    const clearable = Math.min((await this.#view.position()).applied, this.#log.length - 1)
    if (blocks.some((block) => block >= clearable)) throw new Error('the newest write cannot be erased yet')
    await this.#save(await this.#view.usage('planErasure', dropped))
    // Otherwise a joining node would wait for these blocks.
    await this.#view.usage('forget', dropped)
    await this.#view.scrub()
    await this.#log.clear(rangesOf(blocks))
    await log.scrub()
  }

  async #findMoved(matches: (payload: Uint8Array) => boolean): Promise<Address[]> {
    const found: Address[] = []
    for (let first = 0; ; ) {
      const page = await this.#view.usage('movedBetween', first, Number.MAX_SAFE_INTEGER, pageRows)
      for (const { address, payload } of page) if (matches(payload)) found.push(address)
      if (page.length < pageRows) return found
      first = page.at(-1)!.address + 1
    }
  }

  /** Copies the surviving transactions, and any current values of the dropped ones, into the view. */
  async #save({ dropped, survivors }: ClearingPlan): Promise<void> {
    const reader = new TransactionReader(this.#view, this.#log)
    for (let first = 0; first < survivors.length; first += pageRows) {
      const moved: MovedTransaction[] = []
      for (const address of survivors.slice(first, first + pageRows)) {
        const payload = await reader.payload(address)
        // A node that joined later has only part of the history.
        if (payload !== undefined) moved.push({ address, payload })
      }
      await this.#view.usage('storeMoved', moved)
    }
    for (const { key, address } of await this.#view.usage('referencesTo', dropped)) {
      const transaction = await reader.read(address)
      const value = transaction && valueIn(transaction, key)
      if (!value) throw new Error(`the log does not have the value of ${key}`)
      await this.#view.usage('storeValue', key, address, value)
    }
  }
}

/** Ascending numbers, which may repeat, as ranges `[first, end)`. */
export function rangesOf(blocks: readonly number[]): [number, number][] {
  const ranges: [number, number][] = []
  for (const block of blocks) {
    const last = ranges.at(-1)
    if (last !== undefined && block <= last[1]) last[1] = block + 1
    else ranges.push([block, block + 1])
  }
  return ranges
}
