import { Damaged } from '../codec/damaged.ts'
import type { CommittedBlock } from '../committed-log.ts'
import { encodeOperation } from './operation-block.ts'

/** A batch is sent once it has this many bytes. Its last operation may be as large as any entry. */
export const fullBatchBytes = 256 * 1024
export const maxBatchBytes = fullBatchBytes + 5 * 1024 * 1024
const lengthBytes = 4

/** Consecutive operations as they are stored, each after its length (u32, little endian). */
export function encodeBatch(blocks: readonly CommittedBlock[]): Buffer {
  return Buffer.concat(blocks.flatMap((block) => withLength(encodeOperation(block))))
}

/** Throws Damaged. */
export function decodeBatch(batch: Uint8Array): Uint8Array[] {
  const { parts, rest } = splitFrames(Buffer.from(batch.buffer, batch.byteOffset, batch.byteLength))
  if (rest.byteLength > 0) throw new Damaged('a batch of operations is truncated')
  return parts
}

/** A feed is a stream of compressed batches, each after its length. */
export function withLength(bytes: Uint8Array): Uint8Array[] {
  const length = Buffer.allocUnsafe(lengthBytes)
  length.writeUInt32LE(bytes.byteLength)
  return [length, bytes]
}

/** The complete frames, and the bytes after them. `neededBytes` is how long `rest` must be to hold another frame. */
export function splitFrames(bytes: Buffer): { parts: Buffer[]; rest: Buffer; neededBytes: number } {
  const parts: Buffer[] = []
  for (let rest = bytes; ;) {
    const neededBytes = lengthBytes + (rest.byteLength < lengthBytes ? 0 : rest.readUInt32LE())
    if (neededBytes > maxBatchBytes) throw new Damaged(`a batch of operations has ${neededBytes} bytes`)
    if (rest.byteLength < neededBytes) return { parts, rest, neededBytes }
    parts.push(rest.subarray(lengthBytes, neededBytes))
    rest = rest.subarray(neededBytes)
  }
}
