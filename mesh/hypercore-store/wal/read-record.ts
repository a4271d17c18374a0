import type { ByteString, Operation } from '../backend.ts'
import { ByteReader } from '../growing-buffer.ts'
import { type FoundRecord, kinds, type Pages, patchedValueBytes } from '../record.ts'

/** A value as two ranges of its segment. The second range is empty unless the value was logged as a reference. */
export interface ValueRanges {
  start: number
  end: number
  restStart: number
  restEnd: number
}

/** Where a value is in its segment, or the value itself if the log holds only a patch. */
export type ValueLocation = ValueRanges | Uint8Array

interface RecordVisitor {
  /** Null means that the key is deleted. */
  set(key: ByteString, location: ValueLocation | null): void
  deleteRange(start: ByteString, end: ByteString): void
}

export function valueBytesAt(location: ValueLocation): number {
  if (location instanceof Uint8Array) return location.byteLength
  return location.end - location.start + location.restEnd - location.restStart
}

/** Visits the operations of a record without copying values. Pass the same `pages` for all records of the segment, in order. */
export function readRecord(bytes: Buffer, record: FoundRecord, pages: Pages, to: RecordVisitor): void {
  const reader = new ByteReader(bytes, record.bodyStart)
  while (reader.at < record.bodyEnd) {
    const kind = reader.byte()
    const key = reader.string()
    if (kind === kinds.put || kind === kinds.reference) {
      const length = reader.u32()
      const location = { start: reader.at, end: reader.at + length, restStart: 0, restEnd: 0 }
      reader.at = location.end
      if (kind === kinds.reference) {
        location.restStart = reader.u32()
        location.restEnd = location.restStart + reader.u32()
      } else if (length === patchedValueBytes) pages.set(key, bytes.subarray(location.start, location.end))
      to.set(key, location)
    } else if (kind === kinds.patch) {
      const value = Buffer.from(pages.get(key)!)
      const start = reader.u32()
      value.set(reader.raw(reader.u32()), start)
      pages.set(key, value)
      to.set(key, value)
    } else if (kind === kinds.delete) to.set(key, null)
    else if (kind === kinds.deleteRange) to.deleteRange(key, reader.string())
    else throw new Error(`operation of unknown kind ${kind}: written by a later release?`)
  }
}

/** The operations of a record, with copies of the values. */
export function decodeRecord(bytes: Buffer, record: FoundRecord, pages: Pages): Operation[] {
  const operations: Operation[] = []
  readRecord(bytes, record, pages, {
    set: (key, location) =>
      operations.push(
        location === null ? { kind: 'delete', key } : { kind: 'put', key, value: valueAt(bytes, location) },
      ),
    deleteRange: (start, end) => operations.push({ kind: 'deleteRange', start, end }),
  })
  return operations
}

function valueAt(bytes: Buffer, location: ValueLocation): Uint8Array {
  if (location instanceof Uint8Array) return location
  const value = Buffer.allocUnsafeSlow(valueBytesAt(location))
  const copied = bytes.copy(value, 0, location.start, location.end)
  bytes.copy(value, copied, location.restStart, location.restEnd)
  return value
}
