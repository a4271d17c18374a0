/** Finds plain text in a block of log lines, without parsing the other lines or allocating for them. Pure. */
import { readBufferBytes } from '../../../worker/log/blocks.ts'

const newline = 0x0a
const space = 0x20
/** Shared by all searches, because its use is synchronous. */
const words = new Int32Array(readBufferBytes / 4)
const folded = Buffer.from(words.buffer)

/** Copies the bytes with A to Z in lower case, four at a time. The result is valid until the next call. */
function foldCase(bytes: Uint8Array): Buffer {
  folded.set(bytes)
  const count = (bytes.length + 3) >> 2
  for (let index = 0; index < count; index++) {
    const word = words[index]!
    const low = word & 0x7f7f7f7f
    // The sums carry into a byte's top bit from 'A' on, and from the character after 'Z' on.
    const isUpperCase = ((low + 0x3f3f3f3f) ^ (low + 0x25252525)) & ~word & 0x80808080
    words[index] = word | (isUpperCase >>> 2)
  }
  return folded.subarray(0, bytes.length)
}

export const soughtBytes = (text: string): Buffer => Buffer.from(foldCase(Buffer.from(text)))

/** The starts of the lines whose text contains `sought`. A line's time, stream and tag are not searched. */
export function matchingLines(lines: Buffer, sought: Buffer): number[] {
  const bytes = sought.length === 0 ? lines : foldCase(lines)
  const starts: number[] = []
  for (let from = 0; from < bytes.length;) {
    const found = bytes.indexOf(sought, from)
    if (found < 0) break
    const start = found === from ? from : bytes.lastIndexOf(newline, found - 1) + 1
    const end = bytes.indexOf(newline, found)
    const text = textStart(bytes, start, end)
    if (found >= text || bytes.subarray(text, end).includes(sought)) starts.push(start)
    from = end + 1
  }
  return starts
}

function textStart(bytes: Buffer, start: number, end: number): number {
  let position = start
  for (let spaces = 0; spaces < 3 && position < end; position++) if (bytes[position] === space) spaces++
  return position
}
