import { compactStorageLevel } from '../../log/codec/feature-level.ts'
import { maxBatchPayloads } from '../../log/codec/payload-batch.ts'
import type { CommittedBlock } from '../../log/committed-log.ts'

/**
 * Locates a transaction in the log, and increases in the log's order. Before `compactStorageLevel` it is the index of the block,
 * which is why the view's columns call it `block`. From that level on it combines the block and the slot in it, above all
 * possible indexes. Rows from before the switch therefore stay valid as they are.
 */
export type Address = number

const firstCompact = 2 ** 40

export function addressOf(
  { index, featureLevel }: Pick<CommittedBlock, 'index' | 'featureLevel'>,
  slot: number,
): Address {
  return featureLevel < compactStorageLevel ? index : firstCompact + index * maxBatchPayloads + slot
}

/** Whether the transaction was written in the compact format, in which the view does not copy its values. */
export const isCompact = (address: Address): boolean => address >= firstCompact

export function blockOf(address: Address): number {
  return isCompact(address) ? Math.floor((address - firstCompact) / maxBatchPayloads) : address
}

export const slotOf = (address: Address): number => (isCompact(address) ? address % maxBatchPayloads : 0)

/** The first and the last possible address in the same block. */
export function blockRangeOf(address: Address): [first: Address, last: Address] {
  const first = address - slotOf(address)
  return [first, isCompact(address) ? first + maxBatchPayloads - 1 : first]
}
