import { firstByte } from '../request/http-version.ts'

/**
 * Over HTTP/2, Bun.serve holds back a response's headers until the first body byte (Bun 1.5.0), so the client of an idle
 * watch or log would not see that its request succeeded. Such a body therefore starts with an extra byte, which the TLS
 * terminator hides.
 */

/** Writes bytes to the client. */
type Write = (bytes: Buffer) => void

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
