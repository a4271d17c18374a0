/** Whether a block device holds data, judged by what is on it. */

import { open } from 'node:fs/promises'

const blockBytes = 4096
const mebibyte = 2 ** 20
const sampleBytes = 64 * 1024
const headBytes = 16 * mebibyte
const evenSamples = 64
/** Where file systems keep spare superblocks: ext with blocks of 1, 2 and 4 KiB, and Btrfs. Those of XFS are evenly spread. */
const spareSuperblocksMib = [24, 32, 40, 56, 64, 72, 96, 128, 384, 640, 896, 1152]
const zeros = Buffer.alloc(blockBytes)
const ones = Buffer.alloc(blockBytes, 0xff)

/**
 * What a device without a signature holds: all samples are `erased` (zeros, or the ones of erased flash), or all are `random`,
 * as on an encrypted device. Anything else is `data`, such as a file system that lost its first blocks. Throws if the device cannot be read.
 */
export async function contentOf(device: string, sizeBytes: number): Promise<Kind> {
  const handle = await open(device)
  try {
    const buffer = Buffer.alloc(sampleBytes)
    let expected: Kind | undefined
    for (const offset of sampleOffsets(sizeBytes)) {
      const { bytesRead } = await handle.read(buffer, 0, sampleBytes, offset)
      for (let at = 0; at + blockBytes <= bytesRead; at += blockBytes) {
        const kind = kindOf(buffer.subarray(at, at + blockBytes))
        expected ??= kind
        if (kind === 'data' || kind !== expected) return 'data'
      }
    }
    return expected ?? 'erased'
  } finally {
    await handle.close()
  }
}

function sampleOffsets(sizeBytes: number): number[] {
  const head = Array.from({ length: headBytes / sampleBytes }, (_, index) => index * sampleBytes)
  const even = Array.from({ length: evenSamples }, (_, index) => (index * sizeBytes) / evenSamples)
  return [...head, ...spareSuperblocksMib.map((mib) => mib * mebibyte), ...even, sizeBytes - sampleBytes]
    .map((offset) => Math.floor(offset / blockBytes) * blockBytes)
    .filter((offset) => offset >= 0 && offset < sizeBytes)
}

type Kind = 'erased' | 'random' | 'data'

function kindOf(block: Buffer): Kind {
  if (block.equals(zeros) || block.equals(ones)) return 'erased'
  const seen = new Uint8Array(256)
  for (let at = 0; at < block.length; at++) seen[block[at]!] = 1
  // 4096 random bytes practically never lack six of the 256 values.
  return seen.reduce((count, one) => count + one, 0) > 250 ? 'random' : 'data'
}
