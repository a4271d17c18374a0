import type { ByteString } from '../backend.ts'
import { blockPrefixOf } from '../core-keys.ts'
import type { Memtable } from '../memtable.ts'
import { type ValueLocation, valueBytesAt } from '../wal/read-record.ts'

/**
 * Divides the keys of a segment among tables. The blocks of a core get their own table if they take at least `minBytes`. New blocks
 * sort after all older ones, so a merge can keep that table as it is. All lists are sorted.
 */
export function divideKeys(
  memtable: Memtable<ValueLocation>,
  minBytes: number,
): { blocks: ByteString[][]; others: ByteString[] } {
  const groups = Map.groupBy(memtable.keys(), (key) => (memtable.get(key) === null ? '' : blockPrefixOf(key)))
  const sizeOf = (keys: ByteString[]): number => keys.reduce((sum, key) => sum + valueBytesAt(memtable.get(key)!), 0)
  const blocks: ByteString[][] = []
  const others: ByteString[][] = []
  for (const [prefix, keys] of groups) {
    if (prefix !== '' && sizeOf(keys) >= minBytes) blocks.push(keys)
    else others.push(keys)
  }
  return { blocks, others: others.flat().sort() }
}
