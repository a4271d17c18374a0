import { copyOf } from '../log/codec/copy-of.ts'
import { noteGarbage } from '../thread/large-garbage.ts'
import type { StateEntry } from './state-entry.ts'
import type { Revision } from './store.ts'

/** A value that does not shrink to this share is not worth decompressing for each read. */
const maxShare = 3 / 4

/** Callers often read one value several times in a row. */
let lastRead: { compressed: Uint8Array; value: Uint8Array } | undefined

/** An entry that holds its value compressed. Reading `value` decompresses it. */
export class CompressedEntry implements StateEntry {
  readonly key: string
  readonly revision: Revision
  readonly created: Revision
  readonly expiresMs: number
  declare readonly value: Uint8Array
  readonly #compressed: Uint8Array

  /** Each entry has the getter as its own property, so that a copy by `{ ...entry }` has the value too. */
  static readonly #valueProperty: PropertyDescriptor = {
    enumerable: true,
    get(this: CompressedEntry): Uint8Array {
      const compressed = this.#compressed
      if (lastRead?.compressed !== compressed) lastRead = { compressed, value: Bun.zstdDecompressSync(compressed) }
      return lastRead.value
    },
  }

  private constructor({ key, revision, created, expiresMs }: StateEntry, compressed: Uint8Array) {
    this.key = key
    this.revision = revision
    this.created = created
    this.expiresMs = expiresMs
    this.#compressed = compressed
    Object.defineProperty(this, 'value', CompressedEntry.#valueProperty)
  }

  /** Undefined if compression saves too little. */
  static of(entry: StateEntry): CompressedEntry | undefined {
    if (entry instanceof CompressedEntry) return entry
    const compressed = Bun.zstdCompressSync(entry.value, { level: 1 })
    noteGarbage(compressed.length)
    // The compressor's result has an ArrayBuffer, and room to spare.
    return compressed.length <= entry.value.length * maxShare
      ? new CompressedEntry(entry, copyOf(compressed, 0))
      : undefined
  }
}
