import type { Entry, Index } from '../../raft/entry.ts'
import { Damaged } from '../codec/damaged.ts'
import { decodeEntry, dropEncoding } from './entry-codec.ts'

const readAtOnce = 256

/** Reads the entries from `first` to `last`. Throws Damaged if one is missing or misplaced. */
export async function readEntries(
  first: Index,
  last: Index,
  read: (index: Index) => Uint8Array | null | Promise<Uint8Array | null>,
): Promise<Entry[]> {
  const entries: Entry[] = []
  for (let index = first; index <= last; index += readAtOnce) {
    const count = Math.min(readAtOnce, last + 1 - index)
    const stored = await Promise.all(Array.from({ length: count }, (_, at) => read(index + at)))
    for (const [at, bytes] of stored.entries()) entries.push(entryAt(index + at, bytes))
  }
  return entries
}

function entryAt(index: Index, bytes: Uint8Array | null): Entry {
  if (bytes === null) throw new Damaged(`entry ${index} is missing from the Raft log`)
  const entry = decodeEntry(bytes)
  dropEncoding(entry)
  if (entry.index === index) return entry
  throw new Damaged(`entry ${entry.index} is in the place of entry ${index} of the Raft log`)
}
