import type { ExpiryRow, ViewPosition } from './rows.ts'

export const numbersPerChange = 7
export const numbersPerTransaction = 6
export const numbersPerOutcome = 2

/** Many strings as one, with the length of each. Posting a string by itself costs a third of a microsecond. */
export interface PackedTexts {
  text: string
  lengths: Uint32Array
}

/** One write of the view, on its way to the view's thread. It has few large parts, because posting copies object by object. */
export interface PackedBatch {
  position: Omit<ViewPosition, 'compacted'>
  /** The key of each change. */
  keys: PackedTexts
  /** For each change: revision, created, timeMs, address, deleted, kind, expiresMs. */
  changes: Float64Array
  /** For each transaction: address, revision, timeMs, kind, sizeBytes, live. */
  transactions: Float64Array
  /** The newest value of each key that was written before the compact format. */
  copies: { keys: PackedTexts; lengths: Uint32Array; bytes: Uint8Array }
  /** The newest outcomes. `numbers` has the revision and timeMs of each. */
  outcomes: { ids: PackedTexts; numbers: Float64Array; refusals: PackedTexts }
  expiries: ExpiryRow[]
}

/** The large buffers, which are transferred instead of copied. */
export function buffersOf({ changes, transactions, copies }: PackedBatch): ArrayBuffer[] {
  return [changes, transactions, copies.bytes].map(({ buffer }) => buffer as ArrayBuffer)
}

export function packTexts(texts: readonly string[]): PackedTexts {
  return { text: texts.join(''), lengths: Uint32Array.from(texts, ({ length }) => length) }
}

export function unpackTexts({ text, lengths }: PackedTexts): string[] {
  let end = 0
  return Array.from(lengths, (length) => {
    end += length
    return text.substring(end - length, end)
  })
}

/** Posting the values themselves would give each of them a permanent ArrayBuffer. */
export function packCopies(values: ReadonlyMap<string, Uint8Array>): PackedBatch['copies'] {
  const lengths = Uint32Array.from(values.values(), ({ length }) => length)
  const bytes = new Uint8Array(lengths.reduce((sum, length) => sum + length, 0))
  let offset = 0
  for (const value of values.values()) {
    bytes.set(value, offset)
    offset += value.length
  }
  return { keys: packTexts([...values.keys()]), lengths, bytes }
}

export function unpackCopies({ keys, lengths, bytes }: PackedBatch['copies']): Map<string, Uint8Array> {
  const values = new Map<string, Uint8Array>()
  let offset = 0
  for (const [at, key] of unpackTexts(keys).entries()) {
    values.set(key, bytes.subarray(offset, offset + lengths[at]!))
    offset += lengths[at]!
  }
  return values
}
