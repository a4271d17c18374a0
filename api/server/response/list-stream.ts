import type { Item } from '../../resource/cache/item.ts'
import type { Call } from '../request/call.ts'
import { releaseBuffer } from '../stream/release-buffer.ts'

/** What others wait for when it is made and sent, about a millisecond. */
const chunkBytes = 128 * 1024
export const computedPerChunk = 16
export const chunkUs = 1000
/** Bodies from this size on are compressed; for smaller ones that costs more than it saves. */
export const gzipAboveBytes = 128 * 1024

const comma = 0x2c
const newline = 0x0a

/** The pieces of a list. In JSON `head` ends with `[`, and `tail` begins with `]`. */
export interface ListParts {
  head: string
  items: readonly Item[]
  tail: string
  /** Each item begins a line, in place of following a comma. */
  isInLines?: boolean
}

/** How an item is written into a chunk. */
export interface ItemWriter {
  /** The most in one chunk. */
  most?: number
  /** An upper bound of its bytes. */
  roomOf(item: Item): number
  /** Says where it ends. */
  write(item: Item, target: Buffer, at: number): number
}

/** As upstream writes the items of typed lists: without kind and apiVersion, straight from the stored bytes. */
const storedItems: ItemWriter = {
  roomOf: (item) => item.listedRoom,
  write: (item, target, at) => item.writeListed(target, at),
}

/** Custom resources say what they are in lists too. */
export const wholeItems: ItemWriter = {
  roomOf: (item) => item.listedRoom,
  write: (item, target, at) => item.writeWhole(target, at),
}

/** Writes items that must be computed, serializing each once. */
export function computedItems(
  make: (item: Item) => object,
  encode: (made: object) => string = JSON.stringify,
): ItemWriter {
  const waiting: Buffer[] = []
  return {
    most: computedPerChunk,
    roomOf(item) {
      const bytes = Buffer.from(encode(make(item)))
      waiting.push(bytes)
      return bytes.length
    },
    // A chunk's items are measured, then written, in the same order.
    write: (_, target, at) => at + waiting.shift()!.copy(target, at),
  }
}

/** The bytes of a list in chunks of about 128 kB, made as they are pulled. */
export function* listChunks({ head, items, tail, isInLines }: ListParts, writer = storedItems): Generator<Buffer> {
  let index = 0
  do {
    const from = index
    const most = from + (writer.most ?? items.length)
    let room = (from === 0 ? Buffer.byteLength(head) : 0) + Buffer.byteLength(tail)
    while (index < items.length && index < most && (index === from || room < chunkBytes))
      room += writer.roomOf(items[index++]!) + 1
    const chunk = Buffer.allocUnsafe(room)
    let end = from === 0 ? chunk.write(head) : 0
    for (let next = from; next < index; next++) {
      if (next > 0) chunk[end++] = isInLines ? newline : comma
      end = writer.write(items[next]!, chunk, end)
    }
    if (index >= items.length) end += chunk.write(tail, end)
    yield chunk.subarray(0, end)
  } while (index < items.length)
}

/** Small pieces put together. */
export function* joined(pieces: readonly Buffer[]): Generator<Buffer> {
  let from = 0
  let length = 0
  for (const [index, piece] of pieces.entries()) {
    length += piece.length
    if (length < chunkBytes && index < pieces.length - 1) continue
    yield Buffer.concat(pieces.slice(from, index + 1))
    from = index + 1
    length = 0
  }
}

/**
 * A body of one chunk as it is, of more as a stream; compressed when the client takes it and it is worth it. The seat is left
 * at its end.
 */
export function bodyOf(
  chunks: Iterator<Buffer>,
  call: Call,
): { body: ReadableStream<Uint8Array> | Uint8Array<ArrayBuffer>; isCompressed: boolean } {
  const { acceptsGzip: isGzip, seat, via, isPretty } = call
  const first = chunks.next().value as Buffer
  const second = chunks.next()
  call.responseBytes = first.length + (second.done ? 0 : second.value.length)
  if (second.done) {
    const isCompressed = isGzip && first.length > gzipAboveBytes
    return { body: isCompressed ? gzip(first) : bytes(first), isCompressed }
  }
  const waiting: Buffer[] = [first, second.value]
  seat?.keep()
  // Bun.serve has copied a chunk when it asks for the next; readers in this process keep them.
  const isCopied = via !== undefined && !isPretty
  let sent: Buffer | undefined
  const send = (controller: ReadableStreamDefaultController<Uint8Array>) => {
    if (sent && isCopied) releaseBuffer(sent)
    const chunk = waiting.shift() ?? chunks.next().value
    sent = chunk
    if (chunk !== undefined) controller.enqueue(isGzip ? gzip(chunk) : bytes(chunk))
    else {
      controller.close()
      seat?.leave()
    }
  }
  const body = new ReadableStream<Uint8Array>(
    {
      pull: (controller) => seat?.proceed(chunkUs)?.then(() => send(controller)) ?? send(controller),
      cancel: () => seat?.leave(),
    },
    { highWaterMark: 0 },
  )
  return { body, isCompressed: isGzip }
}

/** Each chunk is a member of its own: together they are one gzip stream. */
function gzip(chunk: Buffer): Uint8Array<ArrayBuffer> {
  return Bun.gzipSync(bytes(chunk), { level: 1 }) as Uint8Array<ArrayBuffer>
}

function bytes(chunk: Buffer): Uint8Array<ArrayBuffer> {
  return chunk as Uint8Array<ArrayBuffer>
}
