import { closeSync, createReadStream, fstatSync, openSync, readSync, statSync } from 'node:fs'

/** A packed join token is at the very end of the executable: the text, its length (2 bytes), and this magic string. */
const mark = Buffer.from('SKEINTK1')
const tailBytes = mark.byteLength + 2

/** What is appended to a copy of the executable. */
export function tokenTail(text: string): Uint8Array {
  const bytes = Buffer.from(text)
  const length = Buffer.alloc(2)
  length.writeUInt16LE(bytes.byteLength)
  return Buffer.concat([bytes, length, mark])
}

/** The token at the end of an executable, and how many bytes it takes there; undefined when there is none. */
export function packedToken(executable: string): { text: string; sizeBytes: number } | undefined {
  const fd = openSync(executable, 'r')
  try {
    const endBytes = fstatSync(fd).size
    const tail = Buffer.alloc(tailBytes)
    readSync(fd, tail, 0, tailBytes, Math.max(0, endBytes - tailBytes))
    if (!tail.subarray(2).equals(mark)) return undefined
    const text = Buffer.alloc(tail.readUInt16LE(0))
    const sizeBytes = text.byteLength + tailBytes
    readSync(fd, text, 0, text.byteLength, endBytes - sizeBytes)
    return { text: text.toString(), sizeBytes }
  } finally {
    closeSync(fd)
  }
}

/** The bytes of an executable up to its token. */
export function withoutToken(executable: string): AsyncIterable<Uint8Array> {
  const sizeBytes = statSync(executable).size - (packedToken(executable)?.sizeBytes ?? 0)
  return createReadStream(executable, { end: sizeBytes - 1, highWaterMark: 256 * 1024 })
}
