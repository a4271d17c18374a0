import { SortedMap } from '../sorted-map/sorted-map.ts'
import type { ByteString, KeyRange, Operation } from './backend.ts'
import { RangeSet } from './range-set.ts'

/** A value, or null where the key was deleted here. */
export type Slot = Uint8Array | null

const byBytes = (a: ByteString, b: ByteString): number => (a < b ? -1 : a > b ? 1 : 0)

/**
 * The newest writes, in order of keys. What it does not know is to be asked of what is older. `Value`: what stands for a
 * value, never undefined.
 */
export class Memtable<Value = Uint8Array> {
  readonly #tree: SortedMap<ByteString, Value | null>
  /** Newer than the tree. Most keys are never asked for in order, and to sort each in costs a tenth of an append. */
  readonly #unsorted = new Map<ByteString, Value | null>()
  #deleted: RangeSet

  constructor(tree = new SortedMap<ByteString, Value | null>(undefined, byBytes), deleted = RangeSet.empty) {
    this.#tree = tree
    this.#deleted = deleted
  }

  /** Ranges that hide what is older, but nothing of this memtable. */
  get deleted(): RangeSet {
    return this.#deleted
  }

  /** Keeps the values by reference. */
  apply(this: Memtable, operation: Operation): void {
    switch (operation.kind) {
      case 'put':
        this.set(operation.key, operation.value)
        return
      case 'delete':
        this.set(operation.key, null)
        return
      case 'deleteRange':
        this.deleteRange(operation.start, operation.end)
    }
  }

  /** Null: the key is deleted. */
  set(key: ByteString, slot: Value | null): void {
    this.#unsorted.set(key, slot)
  }

  deleteRange(start: ByteString, end: ByteString): void {
    if (start >= end) return
    this.#sorted().deleteRange(start, end, false)
    this.#deleted = this.#deleted.with(start, end)
  }

  /** Undefined: ask what is older. */
  get(key: ByteString): Value | null | undefined {
    const newest = this.#unsorted.get(key)
    const slot = newest === undefined ? this.#tree.get(key) : newest
    if (slot !== undefined) return slot
    return this.#deleted.covers(key) ? null : undefined
  }

  /** As it is now; shares the tree's nodes until they are changed. */
  snapshot(): Memtable<Value> {
    return new Memtable(this.#sorted().clone(), this.#deleted)
  }

  /** Not to be used after a change of this memtable: scan a snapshot. */
  *scan({ start, end }: KeyRange, reverse: boolean): Generator<[ByteString, Value | null]> {
    if (!reverse) {
      for (const entry of this.#sorted().entries(start)) {
        if (end !== undefined && entry[0] >= end) return
        yield entry
      }
      return
    }
    for (const entry of this.#sorted().entriesReversed(end, undefined, end !== undefined)) {
      if (entry[0] < start) return
      yield entry
    }
  }

  /** All that it has, in order; quicker than a scan. */
  keys(): ByteString[] {
    const older = this.#tree.keysArray().filter((key) => !this.#unsorted.has(key))
    return [...older, ...this.#unsorted.keys()].sort()
  }

  #sorted(): SortedMap<ByteString, Value | null> {
    for (const [key, slot] of this.#unsorted) this.#tree.set(key, slot)
    this.#unsorted.clear()
    return this.#tree
  }
}
