import type { ByteString, Operation, Put } from './backend.ts'
import type { GrowingBuffer } from './growing-buffer.ts'
import type { LoggedPayloads } from './wal/logged-payloads.ts'

/**
 * The records of the log. One record is one batch, all of it or nothing:
 *
 *     u32 length of the body, u32 checksum of all that follows, u48 sequence, u48 durable, u48 first, body, padding to 8
 *
 * Sequences have no gaps. `durable` is the last sequence known to be synced when the record was made: a bad record below
 * the `durable` of a good one was damaged after it was synced, any other bad one is a torn tail. `first` is the sequence of
 * the segment's first record: all before it was synced before this segment was begun. The checksum starts from
 * the number of the segment, so that what an earlier use left in a segment's file is never taken for its own.
 *
 * Body: operations, each a kind byte, a key (u32 length, bytes) and what the kind needs:
 * put: u32 length, bytes; delete: nothing; deleteRange: the end key; patch: u32 offset, u32 length, bytes of the value
 * that this segment put before under the key; reference: u32 length and bytes of the value's start, then
 * u32 offset and u32 length of the earlier bytes of this segment that are the rest of the value.
 */
const headBytes = 26

export const kinds = { put: 1, delete: 2, deleteRange: 3, patch: 4, reference: 5 } as const

/** Hypercore rewrites a whole bitfield page with every append: of values of this size only the changed span is logged. */
export const patchedValueBytes = 4096

/** Values of `patchedValueBytes` as the segment has them, by key. */
export type Pages = Map<ByteString, Uint8Array>

interface RecordHead {
  /** Number of the segment the record is for. */
  segment: number
  sequence: number
  durable: number
  /** Sequence of the first record of the segment. */
  first: number
}

/** An upper bound of what the operations take in the log, in bytes. */
export function recordBytes(operations: Operation[]): number {
  let total = headBytes + 8
  for (const operation of operations) {
    if (operation.kind === 'deleteRange') total += 9 + operation.start.length + operation.end.length
    else total += 13 + operation.key.length + (operation.kind === 'put' ? operation.value.byteLength : 0)
  }
  return total
}

/** What the next record of a segment can refer to. Both keep values by reference, so those must not change. */
export interface SegmentContext {
  pages: Pages
  payloads: LoggedPayloads
}

/** Appends one record to the buffer. `offset` is where the record will be in its segment. */
export function encodeRecord(
  to: GrowingBuffer,
  head: RecordHead & { offset: number },
  operations: Operation[],
  context: SegmentContext,
): void {
  const start = to.length
  to.u32(0)
  to.u32(0)
  to.u48(head.sequence)
  to.u48(head.durable)
  to.u48(head.first)
  for (const operation of operations) encodeOperation(to, operation, context, head.offset - start)
  const end = to.length
  while ((to.length - start) % 8 !== 0) to.byte(0)
  to.bytes.writeUInt32LE(end - start - headBytes, start)
  to.bytes.writeUInt32LE(checksum(to.bytes.subarray(start + 8, end), head.segment), start + 4)
}

/** `origin` is the segment offset of the buffer's first byte. */
function encodeOperation(to: GrowingBuffer, operation: Operation, context: SegmentContext, origin: number): void {
  switch (operation.kind) {
    case 'put':
      if (!encodeReference(to, operation, context)) encodePut(to, operation, context, origin)
      break
    case 'delete':
      context.pages.delete(operation.key)
      to.byte(kinds.delete)
      to.string(operation.key)
      break
    case 'deleteRange':
      to.byte(kinds.deleteRange)
      to.string(operation.start)
      to.string(operation.end)
  }
}

function encodeReference(to: GrowingBuffer, put: Put, { pages, payloads }: SegmentContext): boolean {
  const rest = payloads.take(put)
  if (rest === undefined) return false
  const startBytes = put.value.byteLength - rest.sizeBytes
  pages.delete(put.key)
  to.byte(kinds.reference)
  to.string(put.key)
  to.u32(startBytes)
  to.copy(put.value, 0, startBytes)
  to.u32(rest.offset)
  to.u32(rest.sizeBytes)
  return true
}

function encodePut(to: GrowingBuffer, put: Put, { pages, payloads }: SegmentContext, origin: number): void {
  const { key, value } = put
  const page = value.byteLength === patchedValueBytes ? pages.get(key) : undefined
  if (value.byteLength === patchedValueBytes) pages.set(key, value)
  else pages.delete(key)
  if (page !== undefined) {
    const [start, end] = changedSpan(page, value)
    if (end - start < value.byteLength / 2) {
      to.byte(kinds.patch)
      to.string(key)
      to.u32(start)
      to.u32(end - start)
      to.raw(value.subarray(start, end))
      return
    }
  }
  to.byte(kinds.put)
  to.string(key)
  to.u32(value.byteLength)
  to.raw(value)
  payloads.add(put, origin + to.length)
}

function changedSpan(before: Uint8Array, after: Uint8Array): [number, number] {
  let start = 0
  while (start < after.byteLength && before[start] === after[start]) start++
  let end = after.byteLength
  while (end > start && before[end - 1] === after[end - 1]) end--
  return [start, end]
}

export interface FoundRecord extends RecordHead {
  bodyStart: number
  bodyEnd: number
  /** Where the next record begins. */
  end: number
}

/** What stands at the offset, or undefined when that is no whole and sound record of this segment. */
export function recordAt(bytes: Buffer, offset: number, segment: number): FoundRecord | undefined {
  if (offset + headBytes > bytes.byteLength) return undefined
  const bodyStart = offset + headBytes
  const bodyEnd = bodyStart + bytes.readUInt32LE(offset)
  const sequence = sequenceAt(bytes, offset)
  if (sequence === 0 || bodyEnd > bytes.byteLength) return undefined
  if (checksum(bytes.subarray(offset + 8, bodyEnd), segment) !== bytes.readUInt32LE(offset + 4)) return undefined
  const end = offset + Math.ceil((bodyEnd - offset) / 8) * 8
  const durable = bytes.readUIntLE(offset + 14, 6)
  const first = bytes.readUIntLE(offset + 20, 6)
  return { segment, sequence, durable, first, bodyStart, bodyEnd, end }
}

/** What would be the sequence of a record at the offset, sound or not. */
export function sequenceAt(bytes: Buffer, offset: number): number {
  if (offset + headBytes > bytes.byteLength) return 0
  // Asked a million times at each start, which readUIntLE is too slow for.
  const at = offset + 8
  const low = bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16)
  return low + (bytes[at + 3]! | (bytes[at + 4]! << 8) | (bytes[at + 5]! << 16)) * 2 ** 24
}

/** CRC-32 that begins from `seed`. */
export function checksum(bytes: Uint8Array, seed: number): number {
  return Bun.hash.crc32(bytes, seed)
}
