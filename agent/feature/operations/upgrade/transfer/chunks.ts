/** Content-defined chunks: an insertion changes only the chunks around it. Peers of other releases must cut at the same places. */

import { hash } from 'node:crypto'
import { open } from 'node:fs/promises'

export interface Chunk {
  offset: number
  length: number
  /** Only finds equal chunks. The signed checksum of the whole file decides whether the result is used. */
  id: bigint
}

export const [minChunkBytes, maxChunkBytes] = [2048, 65_535]
export const entryBytes = 10
/** About a millisecond of work between two reads, so that Raft is not delayed. */
const readBytes = 256 * 1024
const gear = Int32Array.from({ length: 256 }, (_, byte) => hash('sha256', Buffer.of(byte), 'buffer').readInt32LE())

export const chunkId = (bytes: Uint8Array): bigint => Bun.hash.xxHash64(bytes)

/** Cuts where the top 13 bits of a rolling Gear hash are zero: after 10 KiB on average. */
function chunkLength(bytes: Uint8Array): number {
  let rolling = 0
  for (let index = minChunkBytes; index < bytes.length; index++) {
    rolling = ((rolling << 1) + gear[bytes[index]!]!) | 0
    if (rolling >>> 19 === 0) return index + 1
  }
  return bytes.length
}

export async function chunksOf(path: string): Promise<Chunk[]> {
  await using file = await open(path, 'r')
  const buffer = Buffer.allocUnsafe(readBytes)
  const chunks: Chunk[] = []
  for (let offset = 0; ;) {
    const { bytesRead } = await file.read(buffer, 0, readBytes, offset)
    if (bytesRead === 0) return chunks
    let rest = buffer.subarray(0, bytesRead)
    while (rest.length >= (bytesRead < readBytes ? 1 : maxChunkBytes)) {
      const length = chunkLength(rest.subarray(0, maxChunkBytes))
      chunks.push({ offset, length, id: chunkId(rest.subarray(0, length)) })
      offset += length
      rest = rest.subarray(length)
    }
  }
}

/** For each chunk its length (2 bytes) and its id (8 bytes), little-endian. */
export function encodeIndex(chunks: readonly Chunk[]): Buffer {
  const bytes = Buffer.alloc(chunks.length * entryBytes)
  for (const [index, { length, id }] of chunks.entries()) {
    bytes.writeBigUInt64LE(id, bytes.writeUInt16LE(length, index * entryBytes))
  }
  return bytes
}

export function decodeIndex(bytes: Buffer, sizeBytes: number): Chunk[] {
  const chunks: Chunk[] = []
  let offset = 0
  for (let at = 0; at + entryBytes <= bytes.length; at += entryBytes) {
    const length = bytes.readUInt16LE(at)
    chunks.push({ offset, length, id: bytes.readBigUInt64LE(at + 2) })
    offset += length
  }
  if (offset !== sizeBytes) throw new Error(`the peer's file has ${offset} bytes instead of ${sizeBytes}`)
  return chunks
}
