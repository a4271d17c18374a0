import type { ByteString, KeyRange } from '../backend.ts'

export type Bytes = Uint8Array | string | null

/** Copies: the keys of hypercore-storage are slices of a slab that is written again. */
export function keyOf(bytes: Bytes): ByteString {
  if (bytes === null) return ''
  if (typeof bytes === 'string') return Buffer.from(bytes).toString('latin1')
  // Not by a Buffer over it: each array on an ArrayBuffer is looked at by every collection, even by the one that lets it go.
  const isBuffer = Buffer.isBuffer(bytes)
  return (isBuffer ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)).toString('latin1')
}

export function bytesOf(bytes: Bytes): Uint8Array {
  if (bytes === null) return new Uint8Array()
  return typeof bytes === 'string' ? Buffer.from(bytes) : bytes
}

export interface RangeOptions {
  gt?: Bytes
  gte?: Bytes
  lt?: Bytes
  lte?: Bytes
}

/** An empty or absent bound is no bound, as in rocksdb-native. */
export function rangeOf({ gt, gte, lt, lte }: RangeOptions): KeyRange {
  return {
    start: gt?.length ? `${keyOf(gt)}\0` : gte?.length ? keyOf(gte) : '',
    end: lt?.length ? keyOf(lt) : lte?.length ? `${keyOf(lte)}\0` : undefined,
  }
}
