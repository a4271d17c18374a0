import { firstByte } from '../request/http-version.ts'

/**
 * Bun.serve holds back the end of a response's headers until the first body byte (bun 1.4.5, oven-sh/bun#33660), so the
 * client of an idle watch or log would not see that its request succeeded. The TLS terminator works around this: for
 * HTTP/1.1 with a marker header, and for HTTP/2 with an extra byte before the body.
 */

/** Writes bytes to the client. */
type Write = (bytes: Buffer) => void

const signHeader = 'x-skein-answer'
const before = Buffer.from(`${signHeader}: `)
const signLength = 36
const lineLength = before.length + signLength + 2
const completion = Buffer.from('Transfer-Encoding: chunked\r\n\r\n')
const crlf = Buffer.from('\r\n')
const lastChunk = Buffer.from('0\r\n\r\n')

/** The single-use markers of HTTP/1.1 responses whose headers the TLS terminator has not seen yet. */
export class PendingHeaders {
  readonly #signs = new Set<string>()

  /** While this is 0, responses need not be scanned. */
  get size(): number {
    return this.#signs.size
  }

  /** Marks the headers of a response whose body may stay idle for a long time. */
  announce(response: Response, signal: AbortSignal): void {
    if (signal.aborted) return
    const sign = crypto.randomUUID()
    this.#signs.add(sign)
    signal.addEventListener('abort', () => this.#signs.delete(sign), { once: true })
    // The marker must be the last header, which is the last thing that Bun sends at once.
    response.headers.delete(signHeader)
    response.headers.set(signHeader, sign)
  }

  take(sign: string): boolean {
    return this.#signs.delete(sign)
  }
}

/** Forwards the HTTP/1.1 responses of one connection, and completes headers that Bun leaves unfinished. */
export class Http1Responses {
  readonly #awaited: PendingHeaders
  /**
   * `rest`: the headers were completed here, and Bun's own ending is still to come. `sized`: a fixed-length body is
   * being sent as one chunk.
   */
  #state: 'plain' | 'rest' | 'sized' = 'plain'
  /** The last bytes seen while a marker is pending, because a marker can be split across reads. */
  #tail: Buffer = Buffer.alloc(0)
  #left = 0

  constructor(awaited: PendingHeaders) {
    this.#awaited = awaited
  }

  pass(chunk: Buffer, write: Write): void {
    if (this.#state === 'plain') {
      write(chunk)
      if (this.#awaited.size > 0) this.#look(chunk, write)
      else if (this.#tail.length > 0) this.#tail = Buffer.alloc(0)
    } else if (this.#state === 'rest') this.#readRest(chunk, write)
    else this.#fillChunk(chunk, write)
  }

  /** If the data ends with a marker, the server sends nothing more until the body starts. */
  #look(chunk: Buffer, write: Write): void {
    const bytes = this.#tail.length === 0 ? chunk : Buffer.concat([this.#tail, chunk])
    this.#tail = Buffer.from(bytes.subarray(Math.max(0, bytes.length - lineLength + 1)))
    const at = bytes.lastIndexOf(before)
    if (at < 0 || at + lineLength > bytes.length) return
    const start = at + before.length
    if (!this.#awaited.take(bytes.toString('latin1', start, start + signLength))) return
    this.#tail = Buffer.alloc(0)
    if (at + lineLength < bytes.length) return
    write(completion)
    this.#state = 'rest'
  }

  /** Reads the rest of Bun's headers. The body is either chunked, as the client was told, or has a known length. */
  #readRest(chunk: Buffer, write: Write): void {
    const bytes = Buffer.concat([this.#tail, chunk])
    const end = bytes.indexOf('\r\n\r\n')
    if (end < 0) {
      this.#tail = bytes
      return
    }
    this.#tail = Buffer.alloc(0)
    const length = /^content-length: (\d+)/im.exec(bytes.toString('latin1', 0, end))?.[1]
    const body = bytes.subarray(end + 4)
    this.#state = 'plain'
    if (length === undefined) {
      if (body.length > 0) write(body)
      return
    }
    this.#left = Number(length)
    if (this.#left > 0) write(Buffer.from(`${this.#left.toString(16)}\r\n`))
    this.#state = 'sized'
    this.#fillChunk(body, write)
  }

  #fillChunk(bytes: Buffer, write: Write): void {
    const part = bytes.subarray(0, this.#left)
    const isBegun = this.#left > 0
    this.#left -= part.length
    if (part.length > 0) write(part)
    if (this.#left > 0) return
    write(isBegun ? Buffer.concat([crlf, lastChunk]) : lastChunk)
    this.#state = 'plain'
    if (bytes.length > part.length) this.pass(bytes.subarray(part.length), write)
  }
}

const frameHead = 9
const types = { data: 0, headers: 1, reset: 3 }
const endStream = 1
const padded = 8
/** Of streams that a client may have open at once; Bun allows fewer. */
const maxBegun = 4096

/**
 * Forwards the HTTP/2 responses of one connection. It turns the extra byte before a body into a padding length of zero,
 * which counts for flow control and is otherwise ignored (RFC 9113, section 6.1).
 */
export class Http2Responses {
  /** Bytes of the present frame that are still to come. */
  #left = 0
  /** The start of a frame that is too incomplete to parse. */
  #held: Buffer | undefined
  /** Streams whose headers went out and whose body has not begun. */
  readonly #begun = new Set<number>()

  pass(chunk: Buffer, write: Write): void {
    const bytes = this.#held ? Buffer.concat([this.#held, chunk]) : chunk
    this.#held = undefined
    let at = this.#left
    while (at < bytes.length) {
      const end = this.#readFrame(bytes, at)
      if (end === undefined) {
        this.#held = Buffer.from(bytes.subarray(at))
        this.#left = 0
        if (at > 0) write(bytes.subarray(0, at))
        return
      }
      at = end
    }
    this.#left = at - bytes.length
    write(bytes)
  }

  /** Says where the frame ends; undefined when too little of it is there. */
  #readFrame(bytes: Buffer, at: number): number | undefined {
    if (at + frameHead > bytes.length) return undefined
    const length = (bytes[at]! << 16) | (bytes[at + 1]! << 8) | bytes[at + 2]!
    const type = bytes[at + 3]!
    if (type === types.headers) {
      if ((bytes[at + 4]! & endStream) === 0) this.#begin(bytes.readUInt32BE(at + 5))
    } else if (this.#begun.size > 0 && (type === types.data || type === types.reset)) {
      const isData = type === types.data && length > 0
      if (isData && at + frameHead === bytes.length) return undefined
      const isFirst = this.#begun.delete(bytes.readUInt32BE(at + 5))
      if (isFirst && isData && bytes[at + frameHead] === firstByte[0]) bytes[at + 4]! |= padded
    }
    return at + frameHead + length
  }

  #begin(stream: number): void {
    this.#begun.add(stream)
    if (this.#begun.size > maxBegun) this.#begun.delete(this.#begun.values().next().value!)
  }
}
