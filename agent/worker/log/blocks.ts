/**
 * Reads log files from their end, in blocks of whole lines, and writes the compressed form. That is a series of Zstandard frames,
 * which `zstdcat` prints. A skippable frame follows each of them, with its length and the length of its content.
 */
import { type FileHandle, open } from 'node:fs/promises'
import type { LogFile } from './log-file.ts'

/** A block takes well under a millisecond to decompress and search. */
export const blockBytes = 256 * 1024
/** Content that cannot be compressed grows a little. */
export const readBufferBytes = blockBytes + 4096
const skippableMagic = 0x184d2a50
const trailerBytes = 16
const newline = 0x0a

/** Whole lines, valid until the next block is requested. */
export interface Block {
  lines: Buffer
  /** The position of their end in the uncompressed file. */
  end: number
}

/** Compresses a range of a log into a new file that only root can read. Returns that file's size. */
export async function writeBlocks(source: FileHandle, start: number, end: number, path: string): Promise<number> {
  await using target = await open(path, 'w', 0o600)
  const buffer = Buffer.allocUnsafeSlow(Math.min(blockBytes, end - start))
  let writtenBytes = 0
  for (let position = start; position < end;) {
    const { bytesRead } = await source.read(buffer, 0, Math.min(buffer.length, end - position), position)
    if (bytesRead === 0) throw new Error('the log was truncated while it was compressed')
    const length = buffer.lastIndexOf(newline, bytesRead - 1) + 1 || bytesRead
    const frame = await Bun.zstdCompress(buffer.subarray(0, length), { level: 1 })
    const trailer = Buffer.alloc(trailerBytes)
    for (const [index, value] of [skippableMagic, 8, frame.length, length].entries())
      trailer.writeUInt32LE(value, 4 * index)
    await target.writeFile(Buffer.concat([frame, trailer]))
    writtenBytes += frame.length + trailerBytes
    position += length
  }
  return writtenBytes
}

/**
 * Yields the lines after the position `floor`, the newest block first. Throws if a compressed file is damaged.
 * @param buffer of `readBufferBytes`
 */
export function blocksFromEnd(handle: FileHandle, file: LogFile, floor: number, buffer: Buffer): AsyncGenerator<Block> {
  return (file.isCompressed ? compressedBlocks : plainBlocks)(handle, file.sizeBytes, floor, buffer)
}

async function* plainBlocks(handle: FileHandle, size: number, floor: number, buffer: Buffer): AsyncGenerator<Block> {
  for (let end = size; end > floor;) {
    const start = Math.max(floor, end - blockBytes)
    const { bytesRead } = await handle.read(buffer, 0, end - start, start)
    const bytes = buffer.subarray(0, bytesRead)
    const first = start === floor ? 0 : bytes.indexOf(newline) + 1
    const last = bytes.lastIndexOf(newline) + 1
    if (last > first) yield { lines: bytes.subarray(first, last), end: start + last }
    // A line that is longer than a block is left out. The embedded runtime splits lines at 16 KiB.
    end = start + first < end ? start + first : start
  }
}

async function* compressedBlocks(
  handle: FileHandle,
  size: number,
  floor: number,
  buffer: Buffer,
): AsyncGenerator<Block> {
  let position = (await handle.stat()).size - trailerBytes
  if (position <= 0) throw damaged()
  await handle.read(buffer, 0, trailerBytes, position)
  for (let end = size; position > 0 && end > floor;) {
    const [frameBytes, length] = [buffer.readUInt32LE(8), buffer.readUInt32LE(12)]
    const isPlausible = frameBytes <= Math.min(position, buffer.length - trailerBytes) && length <= blockBytes
    if (buffer.readUInt32LE(0) !== skippableMagic || !isPlausible) throw damaged()
    // The same read gets the trailer of the frame before.
    const start = Math.max(0, position - frameBytes - trailerBytes)
    const { bytesRead } = await handle.read(buffer, 0, position - start, start)
    const bytes = Bun.zstdDecompressSync(buffer.subarray(bytesRead - frameBytes, bytesRead))
    try {
      if (bytes.length !== length) throw damaged()
      const [first, last] = [Math.max(0, floor - (end - length)), bytes.lastIndexOf(newline) + 1]
      if (last > first) yield { lines: bytes.subarray(first, last), end: end - length + last }
    } finally {
      // Frees the memory at once. The garbage collector would let a search pile up hundreds of blocks.
      ;(bytes.buffer as ArrayBuffer).transfer(0)
    }
    end -= length
    position = start
  }
}

const damaged = (): Error => new Error('the kept log file is damaged')
