import { controlFrame, controlType, dataFrame, type Frame, FrameReader, flagFin, withStreamId } from './frame.ts'
import { HeaderCodec } from './header-codec.ts'

export interface SpdyStream {
  readonly id: number
  /** What it was opened with. */
  readonly headers: Map<string, string>
  /** What the other side sends; ends when it half-closes, and breaks when it resets or the connection is lost before. */
  readonly readable: ReadableStream<Uint8Array>
  /** Aborted when the other side has reset the stream, or the connection is lost, and not both directions had ended. */
  readonly broken: AbortSignal
  /** Resolves when the transport takes more. */
  write(bytes: Uint8Array): Promise<void>
  /** Half-closes our side. */
  end(): void
  /** Ends both sides at once. */
  reset(): void
}

/** What frames travel on. */
export interface SpdyTransport {
  /** Resolves when more may be written. */
  send(bytes: Buffer): Promise<void>
  close(): void
}

const maxStreams = 512
/** Bytes of one stream that nobody has read yet. With more the whole connection waits: clients use no windows. */
const maxUnreadBytes = 1024 * 1024
/** Bytes of the frames that wait behind such a stream. */
const maxWaitingBytes = 1024 * 1024
const chunkBytes = 32 * 1024

interface OpenStream extends SpdyStream {
  /** A promise: the stream has no room for more before it resolves. */
  push(bytes: Uint8Array, isLast: boolean): Promise<void> | undefined
  break(): void
}

/** One end of a SPDY/3.1 connection, as far as Kubernetes' streams use one. */
export class SpdyConnection {
  #transport: SpdyTransport
  #onStream: (stream: SpdyStream) => void
  #endsByReset: boolean
  #nextId = 1
  #codec = new HeaderCodec()
  #reader = new FrameReader()
  #streams = new Map<number, OpenStream>()
  #work: Promise<void> = Promise.resolve()
  #waitingBytes = 0
  #isClosed = false
  #awaitedReply: { id: number; resolve(): void } | undefined

  /**
   * `onStream`: the other side has opened one. `endsByReset`: it ends its streams so, as Kubernetes' servers do when they
   * are done; what came before is still to be read.
   */
  constructor(transport: SpdyTransport, onStream: (stream: SpdyStream) => void, endsByReset = false) {
    this.#transport = transport
    this.#onStream = onStream
    this.#endsByReset = endsByReset
  }

  /**
   * Opens a stream: for the client's end. One after the other, since header blocks are one zlib stream. Resolves when
   * the other side has replied, or the stream is over.
   */
  async open(headers: Map<string, string>): Promise<SpdyStream> {
    if (this.#isClosed) throw new Error('the connection is closed')
    const id = this.#nextId
    this.#nextId += 2
    const stream = this.#open(id, headers)
    this.#streams.set(id, stream)
    const replied = new Promise<void>((resolve) => {
      this.#awaitedReply = { id, resolve }
    })
    // Not associated with another, of the highest priority, without a slot.
    const head = Buffer.alloc(6)
    const block = await this.#codec.encode(headers)
    await this.#transport.send(controlFrame(controlType.synStream, 0, withStreamId(id, Buffer.concat([head, block]))))
    await replied
    return stream
  }

  /** Bytes from the other side. What is not SPDY ends the connection. A promise: nothing more is to come before it resolves. */
  receive(chunk: Uint8Array): Promise<void> | undefined {
    let frames: Frame[]
    try {
      frames = this.#reader.push(chunk)
    } catch {
      this.close()
      return undefined
    }
    // One after the other: header blocks are one zlib stream.
    for (const frame of frames) {
      // At once: the stream may be what the others wait for.
      const isReset = frame.isControl && frame.type === controlType.rstStream
      if (isReset && !this.#endsByReset) this.#over(frame.payload.readUInt32BE(0))
      this.#waitingBytes += frame.payload.length
      this.#work = this.#work
        .then(() => this.#handle(frame))
        .catch(() => this.close())
        .finally(() => {
          this.#waitingBytes -= frame.payload.length
        })
    }
    return this.#waitingBytes > maxWaitingBytes ? this.#work : undefined
  }

  close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    const ids = [...this.#streams.keys()]
    const over = () => {
      for (const id of ids) this.#over(id)
    }
    if (this.#endsByReset) this.#work = this.#work.then(over)
    else over()
    this.#codec.close()
    this.#transport.close()
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  async #handle(frame: Frame): Promise<void> {
    if (this.#isClosed && !this.#endsByReset) return
    if (!frame.isControl) {
      await this.#streams.get(frame.streamId)?.push(frame.payload, (frame.flags & flagFin) !== 0)
      return
    }
    const { type, payload, flags } = frame
    if (type === controlType.rstStream) this.#over(payload.readUInt32BE(0))
    else if (type === controlType.synStream) await this.#accept(payload, (flags & flagFin) !== 0)
    else if (type === controlType.synReply) this.#awaitedReply?.resolve()
    else if (type === controlType.ping) await this.#transport.send(controlFrame(controlType.ping, 0, payload))
    else if (type === controlType.goAway && this.#streams.size === 0) this.close()
    // Nobody asks for the headers of a server, whose replies are not read either.
    else if (type === controlType.headers && !this.#endsByReset) await this.#codec.decode(payload.subarray(4))
  }

  async #accept(payload: Buffer, isFinished: boolean): Promise<void> {
    const id = payload.readUInt32BE(0) & 0x7fffffff
    const headers = await this.#codec.decode(payload.subarray(10))
    if (this.#streams.size >= maxStreams) {
      const refused = Buffer.from([0, 0, 0, 3])
      await this.#transport.send(controlFrame(controlType.rstStream, 0, withStreamId(id, refused)))
      return
    }
    const stream = this.#open(id, headers)
    this.#streams.set(id, stream)
    const reply = withStreamId(id, await this.#codec.encode(new Map()))
    await this.#transport.send(controlFrame(controlType.synReply, 0, reply))
    if (isFinished) void stream.push(Buffer.alloc(0), true)
    this.#onStream(stream)
  }

  /** The other side has reset the stream, or is gone. */
  #over(id: number): void {
    const stream = this.#streams.get(id)
    this.#streams.delete(id)
    if (id === this.#awaitedReply?.id) this.#awaitedReply.resolve()
    if (this.#endsByReset) void stream?.push(Buffer.alloc(0), true)
    else stream?.break()
  }

  #open(id: number, headers: Map<string, string>): OpenStream {
    let controller: ReadableStreamDefaultController<Uint8Array> | undefined
    let isLeft = false
    let hasRoom = () => {}
    let isReadDone = false
    let isWriteDone = false
    const readable = new ReadableStream<Uint8Array>(
      {
        start(own) {
          controller = own
        },
        pull: () => hasRoom(),
        cancel() {
          isLeft = true
          hasRoom()
        },
      },
      new ByteLengthQueuingStrategy({ highWaterMark: maxUnreadBytes }),
    )
    const breaking = new AbortController()
    const finish = () => {
      if (isReadDone && isWriteDone) this.#streams.delete(id)
    }
    const broken = () => {
      const reason = new Error('the other side has reset the stream')
      if (!isReadDone && !isLeft) controller?.error(reason)
      isReadDone = true
      isWriteDone = true
      hasRoom()
      breaking.abort(reason)
    }
    const reset = () => {
      if (!isWriteDone && !this.#isClosed) {
        const cancelled = Buffer.from([0, 0, 0, 5])
        void this.#transport.send(controlFrame(controlType.rstStream, 0, withStreamId(id, cancelled)))
      }
      this.#streams.delete(id)
      broken()
    }
    return {
      id,
      headers,
      readable,
      reset,
      broken: breaking.signal,
      break: broken,
      push(bytes, isLast) {
        if (isReadDone) return undefined
        if (bytes.length > 0 && !isLeft) controller?.enqueue(new Uint8Array(bytes))
        if (isLast) {
          isReadDone = true
          if (!isLeft) controller?.close()
          hasRoom()
          finish()
        } else if (!isLeft && (controller?.desiredSize ?? 1) <= 0) {
          return new Promise((resolve) => {
            hasRoom = resolve
          })
        }
        return undefined
      },
      write: async (bytes) => {
        for (let at = 0; at < bytes.length; at += chunkBytes) {
          if (isWriteDone || this.#isClosed) return
          await this.#transport.send(dataFrame(id, 0, bytes.subarray(at, at + chunkBytes)))
        }
      },
      end: () => {
        if (isWriteDone || this.#isClosed) return
        isWriteDone = true
        void this.#transport.send(dataFrame(id, flagFin, Buffer.alloc(0)))
        finish()
      },
    }
  }
}
