/** The difference between two states of an image, as records that another image can apply. */
import { isAllZeros } from '../blocks.ts'
import { MirrorError } from '../error.ts'
import { type Change, rangeOf } from '../message.ts'
import { runsOf } from './number-map.ts'
import { type Point, type Snapshots, windowChunks } from './snapshots.ts'

export interface Window {
  /** Encoded changes. They depend only on the content of the two states, so an interrupted stream can be generated again. */
  bytes: Uint8Array
  /** Where to continue. Absent at the end. */
  nextOffset?: number
  /** A state's digest is the XOR of those of all windows that lead to it from the empty image. In hex. */
  digest: string
}

/** The offset in six bytes, 1 for a write or 0 for a discard in two, and the length in four. */
const recordBytes = 12

/**
 * Compares the first window at or after `offset` in which the states may differ.
 * @param buffers two of `windowChunks` chunks each, which the result does not use
 */
export async function readWindow(
  snapshots: Snapshots,
  { from, to, offset }: { from: Point; to: Point; offset: number },
  buffers: [Uint8Array, Uint8Array],
): Promise<Window> {
  const { chunkBytes, blockBytes } = snapshots.sizes
  let chunk = await snapshots.nextDifference(from, to, offset / chunkBytes)
  const end = (Math.floor(chunk / windowChunks) + 1) * windowChunks
  const chunks: number[] = []
  for (; chunk < end; chunk = await snapshots.nextDifference(from, to, chunk + 1)) chunks.push(chunk)
  const records: Uint8Array[] = []
  let digest = 0n
  for (const { first, count } of runsOf(chunks)) {
    const place = (first % windowChunks) * chunkBytes
    const [before, after] = buffers.map((one) => one.subarray(place, place + count * chunkBytes)) as typeof buffers
    await Promise.all([snapshots.read(from, first * chunkBytes, before), snapshots.read(to, first * chunkBytes, after)])
    const changed: Record<Change['type'], number[]> = { write: [], discard: [] }
    for (let at = 0; at < after.length; at += blockBytes) {
      const [old, block] = [before.subarray(at, at + blockBytes), after.subarray(at, at + blockBytes)]
      if (Buffer.compare(old, block) === 0) continue
      changed[isAllZeros(block) ? 'discard' : 'write'].push(at / blockBytes)
      digest ^= digestOf(first * chunkBytes + at, old) ^ digestOf(first * chunkBytes + at, block)
    }
    const runs = Object.entries(changed).flatMap(([type, blocks]) => runsOf(blocks).map((run) => ({ type, ...run })))
    for (const run of runs.sort((a, b) => a.first - b.first)) {
      const [at, length] = [run.first * blockBytes, run.count * blockBytes]
      records.push(recordFor(first * chunkBytes + at, length, run.type === 'write'))
      if (run.type === 'write') records.push(after.subarray(at, at + length))
    }
  }
  const window = { bytes: Buffer.concat(records), digest: digest.toString(16) }
  return chunk === Infinity ? window : { ...window, nextOffset: chunk * chunkBytes }
}

/** Finds damage, and no deliberate collision. */
const digestOf = (offset: number, block: Uint8Array): bigint =>
  isAllZeros(block) ? 0n : Bun.hash.xxHash64(block, BigInt(offset))

function recordFor(offset: number, length: number, isWrite: boolean): Buffer {
  const record = Buffer.alloc(recordBytes)
  record.writeUIntLE(offset, 0, 6)
  record.writeUInt16LE(Number(isWrite), 6)
  record.writeUInt32LE(length, 8)
  return record
}

/** The writes refer to `encoded` without a copy. */
export function* decodeChanges(encoded: Uint8Array): Generator<Change> {
  const records = Buffer.from(encoded.buffer, encoded.byteOffset, encoded.length)
  for (let at = 0; at < records.length;) {
    const [offset, isWrite, length] = [records.readUIntLE(at, 6), records[at + 6] === 1, records.readUInt32LE(at + 8)]
    at += recordBytes + (isWrite ? length : 0)
    if (at > records.length) throw new MirrorError('protocol', 'the changes end in the middle of a write')
    yield isWrite
      ? { type: 'write', offset, bytes: records.subarray(at - length, at) }
      : { type: 'discard', offset, length }
  }
}

/** Flushes nothing. */
export async function applyChanges(snapshots: Snapshots, encoded: Uint8Array, sizeBytes: number): Promise<void> {
  const changes = [...decodeChanges(encoded)]
  if (changes.map(rangeOf).some(({ offset, length }) => offset + length > sizeBytes))
    throw new MirrorError('too-small', `the changes do not fit into an image of ${sizeBytes} bytes`)
  // Together, so that the old content is saved in one batch.
  await Promise.all(
    changes.map((one) =>
      one.type === 'write' ? snapshots.write(one.offset, one.bytes) : snapshots.discard(one.offset, one.length),
    ),
  )
}
