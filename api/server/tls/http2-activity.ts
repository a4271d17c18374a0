import type { Activity } from './activity.ts'

const prefaceBytes = 24
const frameHeadBytes = 9
const types = { data: 0, headers: 1, reset: 3, goAway: 7, continuation: 9 }
const flags = { endStream: 1, endHeaders: 4 }
/** Bun allows a client far fewer open streams. */
const maxOpen = 4096

/** Reports each HTTP/2 frame once its last byte has passed. RFC 9113, section 4.1. */
class FrameScanner {
  readonly #head = Buffer.alloc(frameHeadBytes)
  #headLength = 0
  /** Bytes still to skip: the connection preface, or a frame's payload. */
  #left: number

  constructor(
    skipBytes: number,
    private readonly frame: (type: number, flags: number, stream: number) => void,
  ) {
    this.#left = skipBytes
  }

  scan(chunk: Buffer): void {
    const head = this.#head
    for (let at = 0; at < chunk.length;) {
      if (this.#left > 0) {
        const skipped = Math.min(this.#left, chunk.length - at)
        at += skipped
        this.#left -= skipped
      } else {
        head[this.#headLength++] = chunk[at++]!
        if (this.#headLength === frameHeadBytes) this.#left = head.readUIntBE(0, 3)
      }
      if (this.#left > 0 || this.#headLength < frameHeadBytes) continue
      this.#headLength = 0
      this.frame(head[3]!, head[4]!, head.readUInt32BE(5) & 0x7fffffff)
    }
  }
}

/** A connection is idle while it has no open stream. Pings and unfinished headers do not change that. */
export class Http2Activity implements Activity {
  waitedMs = 0
  readonly #open = new Set<number>()
  #lastStream = 0

  readonly #client = new FrameScanner(prefaceBytes, (type, bits, stream) => {
    if (type === types.reset) this.#close(stream)
    const endsHeaders = (type === types.headers || type === types.continuation) && (bits & flags.endHeaders) !== 0
    if (!endsHeaders || stream <= this.#lastStream) return
    this.#lastStream = stream
    if (this.#open.size < maxOpen) this.#open.add(stream)
  })

  readonly #server = new FrameScanner(0, (type, bits, stream) => {
    const isLast = (type === types.data || type === types.headers) && (bits & flags.endStream) !== 0
    if (isLast || type === types.reset) this.#close(stream)
  })

  get phase(): Activity['phase'] {
    return this.#open.size > 0 ? 'busy' : 'idle'
  }

  fromClient(chunk: Buffer): void {
    this.#client.scan(chunk)
  }

  fromServer(chunk: Buffer): void {
    this.#server.scan(chunk)
  }

  /** GOAWAY without an error: the client repeats on a new connection a request that crosses it. */
  farewell(): Buffer {
    const frame = Buffer.alloc(frameHeadBytes + 8)
    frame.writeUIntBE(8, 0, 3)
    frame[3] = types.goAway
    frame.writeUInt32BE(this.#lastStream, frameHeadBytes)
    return frame
  }

  #close(stream: number): void {
    if (this.#open.delete(stream)) this.waitedMs = 0
  }
}
