/** Finds the blocks in which two images differ. */
import { hash } from 'node:crypto'
import type { Change } from './message.ts'

/** Pods choose the content, so the hash must resist deliberate collisions. */
export const hashOf = (bytes: Uint8Array): Buffer => hash('sha256', bytes, 'buffer')
export const hashBytes = 32

const noHash = new Uint8Array()

function* blocksOf(bytes: Uint8Array, blockBytes: number): Generator<Uint8Array> {
  for (let start = 0; start < bytes.length; start += blockBytes) yield bytes.subarray(start, start + blockBytes)
}

const zeroBlocks = new Map<number, { bytes: Uint8Array; hash: Buffer }>()

/** Most of a typical image is zeros, and comparing with them is far cheaper than hashing. */
function zeroBlockLike({ length }: Uint8Array): { bytes: Uint8Array; hash: Buffer } {
  return zeroBlocks.getOrInsertComputed(length, () => {
    const bytes = new Uint8Array(length)
    return { bytes, hash: hashOf(bytes) }
  })
}

export const isAllZeros = (block: Uint8Array): boolean => Buffer.compare(block, zeroBlockLike(block).bytes) === 0

export const blockHashes = (bytes: Uint8Array, blockBytes: number): Uint8Array =>
  Buffer.concat(
    Array.from(blocksOf(bytes, blockBytes), (block) => (isAllZeros(block) ? zeroBlockLike(block).hash : hashOf(block))),
  )

/**
 * The changes that turn the blocks with `theirHashes` into `bytes`, which start at `offset`. Zeros become discards,
 * neighbouring blocks are merged, and a block without a hash differs. The writes refer to `bytes` without a copy.
 */
export function differences(offset: number, bytes: Uint8Array, theirHashes: Uint8Array, blockBytes: number): Change[] {
  const theirs = blocksOf(theirHashes, hashBytes)
  const runs: { isZero: boolean; start: number; end: number }[] = []
  for (const block of blocksOf(bytes, blockBytes)) {
    const theirHash = theirs.next().value ?? noHash
    const isZero = isAllZeros(block)
    if (zeroBlockLike(block).hash.equals(theirHash) ? isZero : !isZero && hashOf(block).equals(theirHash)) continue
    const start = block.byteOffset - bytes.byteOffset
    const run = { isZero, start, end: start + block.length }
    const last = runs.at(-1)
    if (last?.end === start && last.isZero === run.isZero) last.end = run.end
    else runs.push(run)
  }
  return runs.map(({ isZero, start, end }) =>
    isZero
      ? { type: 'discard', offset: offset + start, length: end - start }
      : { type: 'write', offset: offset + start, bytes: bytes.subarray(start, end) },
  )
}
