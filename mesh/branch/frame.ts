/** Files and connections consist of frames: the payload's length and CRC-32 (32 bits each, big endian), then CBOR. */
import { Encoder } from 'cbor-x'

export const headerBytes = 8
const pageBytes = 256 * 1024
const cbor = new Encoder({ useRecords: false, copyBuffers: true, tagUint8Array: false })

export function encodeFrame(value: unknown): Buffer {
  const payload = cbor.encode(value)
  const frame = Buffer.allocUnsafe(headerBytes + payload.length)
  frame.writeUInt32BE(payload.length, 0)
  frame.writeUInt32BE(Bun.hash.crc32(payload), 4)
  frame.set(payload, headerBytes)
  return frame
}

/** Where the frame at `offset` ends, or where its header ends if that is incomplete. */
export function frameEnd(bytes: Buffer, offset: number): number {
  const start = offset + headerBytes
  return start > bytes.length ? start : start + bytes.readUInt32BE(offset)
}

/** The values of the frames from `offset` up to the first incomplete or damaged one, which begins at `end`. */
export function decodeFrames(bytes: Buffer, offset = 0): { values: unknown[]; end: number } {
  const values: unknown[] = []
  let end = offset
  for (let next = frameEnd(bytes, end); next <= bytes.length; next = frameEnd(bytes, end)) {
    const payload = bytes.subarray(end + headerBytes, next)
    // A power cut can leave zeros, which would pass as empty frames.
    if (payload.length === 0 || Bun.hash.crc32(payload) !== bytes.readUInt32BE(end + 4)) break
    values.push(cbor.decode(payload))
    end = next
  }
  return { values, end }
}

/** Splits a list into parts that each suit one frame. */
export function* pagesOf<T>(items: readonly T[], bytesOf: (item: T) => number): Generator<T[]> {
  let page: T[] = []
  let bytes = 0
  for (const item of items) {
    page.push(item)
    bytes += bytesOf(item) + 64
    if (bytes < pageBytes) continue
    yield page
    page = []
    bytes = 0
  }
  if (page.length > 0) yield page
}

export function entryBytes({ key, value }: { key: string; value: Uint8Array | null }): number {
  return key.length + (value?.length ?? 0)
}
