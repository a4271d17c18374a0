import { closeSync, fstatSync, openSync, readSync } from 'node:fs'
import { packedToken } from './packed-token.ts'

/**
 * The archive is appended to the compiled executable, followed by this trailer: its size (8 bytes, little-endian) and a
 * magic string. Bun could embed it, but maps embedded files into memory, which would add 26 MB to the resident size
 * during unpacking. An appended archive is read in pieces.
 */
const trailerBytes = 16
const mark = Buffer.from('SKEINPL1')

/** The position of an archive in a file. */
export interface ArchiveLocation {
  path: string
  offsetBytes: number
  sizeBytes: number
}

/** The trailer for an archive of `sizeBytes`. */
export function writeTrailer(sizeBytes: number): Uint8Array {
  const trailer = Buffer.alloc(trailerBytes)
  trailer.writeBigUInt64LE(BigInt(sizeBytes), 0)
  trailer.set(mark, 8)
  return trailer
}

/**
 * Finds the archive at the end of `path`, before any packed join token. Throws if it is missing, as in a truncated
 * file. `skipBytes` leaves out the archives that come first and share the trailer.
 */
export function findAppended(path: string, skipBytes = 0): ArchiveLocation {
  const packedBytes = packedToken(path)?.sizeBytes ?? 0
  const fd = openSync(path, 'r')
  try {
    const endBytes = fstatSync(fd).size - packedBytes - trailerBytes
    const trailer = Buffer.alloc(trailerBytes)
    readSync(fd, trailer, 0, trailerBytes, Math.max(0, endBytes))
    const sizeBytes = Number(trailer.readBigUInt64LE(0))
    if (!trailer.subarray(8).equals(mark) || sizeBytes > endBytes) {
      throw new Error('this executable is truncated or modified: copy it here again')
    }
    return { path, offsetBytes: endBytes - sizeBytes + skipBytes, sizeBytes: sizeBytes - skipBytes }
  } finally {
    closeSync(fd)
  }
}
