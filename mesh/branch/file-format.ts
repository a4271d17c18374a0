/** A branch's file is a header frame, followed by frames that each hold a list of items. */
import { decodeFrames, encodeFrame, frameEnd, headerBytes } from './frame.ts'
import type { BranchDisk } from './options.ts'

const format = 1
export const journalSuffix = '.journal'

export interface FileContents<Header, Item> {
  /** Undefined if the first frame is unreadable. */
  header: Header | undefined
  items: Item[]
  validBytes: number
  /** More is unreadable than an interrupted append can explain. */
  isDamaged: boolean
}

export function encodeHeader(header: object): Buffer {
  return encodeFrame({ format, ...header })
}

/** Throws if a newer release wrote the file. */
export async function readContents<Header, Item = never>(
  disk: BranchDisk,
  name: string,
): Promise<FileContents<Header, Item>> {
  const read = await disk.read(name)
  const bytes = Buffer.from(read.buffer, read.byteOffset, read.length)
  const { values, end } = decodeFrames(bytes)
  const [header, ...pages] = values as [(Header & { format: number })?, ...Item[][]]
  if (header && header.format !== format) {
    throw new Error(
      `the branch file ${name} has format ${header.format}, which needs a newer release: upgrade this node`,
    )
  }
  return { header, items: pages.flat() as Item[], validBytes: end, isDamaged: hasLastFrameAfter(bytes, end) }
}

/** Searches every offset, because the damage may be in a frame's length. */
function hasLastFrameAfter(bytes: Buffer, end: number): boolean {
  for (let offset = end + 1; offset + headerBytes < bytes.length; offset++) {
    if (frameEnd(bytes, offset) === bytes.length && decodeFrames(bytes, offset).end > offset) return true
  }
  return false
}
