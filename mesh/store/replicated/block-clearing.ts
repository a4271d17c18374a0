import { payloadsOf } from '../../log/codec/payload-batch.ts'
import type { CommittedLog, ErasableLog } from '../../log/committed-log.ts'
import { decodeTransaction } from '../operation.ts'
import type { Entry, Transaction } from '../store.ts'
import { type Address, addressOf, blockOf, isCompact } from '../view/address.ts'
import type { ClearingPlan, MovedTransaction } from '../view/block-usage.ts'
import type { View } from '../view/view.ts'
import { TransactionReader } from './transaction-reader.ts'

/** Transactions in one message to or from the view's thread. Each is part of a batch, so it has at most 64 KiB. */
const pageRows = 128

/** Reads a key's current entry from memory. */
export type CurrentEntry = (key: string) => Entry | undefined

/** Deletes transactions from this node's log, and first saves in the view what their blocks hold besides. One call at a time. */
export class BlockClearing {
  readonly #view: View
  readonly #log: CommittedLog
  readonly #current: CurrentEntry

  constructor(view: View, log: CommittedLog, current: CurrentEntry) {
    this.#current = current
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
    if (this.#log.damage?.operations.length) throw new Error('damaged data cannot be erased until it is repaired')
  }

  /** Clears damaged blocks. Their current values are kept, and their history is lost on this node unless it can be read again. */
  async repair(): Promise<void> {
    const { damage } = this.#log
    for (const damaged of damage?.operations ?? []) {
      const { first, end } = damaged
      await this.#view.flush()
      const isClearable = end <= Math.min((await this.#view.position()).applied, this.#log.length - 1)
      const addresses = await this.#view.usage('storedIn', first, end)
      await this.#save({ dropped: [], survivors: addresses.filter(isCompact) })
      await this.#view.usage('markLost', await this.#view.usage('storedIn', first, end))
      await this.#view.sync()
      if (!isClearable) continue
      await this.#log.clear([[first, end]])
      damage?.repaired(damaged)
    }
  }

  async #findMoved(matches: (payload: Uint8Array) => boolean): Promise<Address[]> {
    const found: Address[] = []
    for (let first = 0; ;) {
      const page = await this.#view.usage('movedBetween', first, Number.MAX_SAFE_INTEGER, pageRows)
      for (const { address, payload } of page) if (matches(payload)) found.push(address)
      if (page.length < pageRows) return found
      first = page.at(-1)!.address + 1
    }
  }

  /** Copies the surviving transactions, and any current values of dropped or unreadable ones, into the view. */
  async #save({ dropped, survivors }: ClearingPlan): Promise<void> {
    const reader = new TransactionReader(this.#view, this.#log)
    const lost = [...dropped]
    for (let first = 0; first < survivors.length; first += pageRows) {
      const moved: MovedTransaction[] = []
      for (const address of survivors.slice(first, first + pageRows)) {
        const payload = await reader.payload(address)
        // The block is damaged, or this node joined later and has only part of the history.
        if (payload === undefined) lost.push(address)
        else moved.push({ address, payload })
      }
      await this.#view.usage('storeMoved', moved)
    }
    await this.#saveValues(lost)
  }

  async #saveValues(addresses: readonly Address[]): Promise<void> {
    const references = await this.#view.usage('referencesTo', addresses)
    if (references.length === 0) return
    for (const { key, revision, address } of references) {
      const entry = this.#current(key)
      if (entry?.revision === revision) await this.#view.usage('storeValue', key, address, entry.value)
    }
    // The other keys have changed since, and writing those changes removes their references.
    await this.#view.flush()
    const [unsaved] = await this.#view.usage('referencesTo', addresses)
    if (unsaved !== undefined) throw new Error(`the value of ${unsaved.key} could not be saved`)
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
