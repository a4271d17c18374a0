import type { DatagramPath, PathSocket } from './datagram-path.ts'
import type { Acknowledgement, Frame } from './frame.ts'
import { encodeFrame } from './frame-codec.ts'
import type { Delivery } from './keep-alive/keep-alive.ts'
import type { Waiting } from './session.ts'
import type { Connection } from './transport.ts'

/** What streamx keeps to itself, and what our UDXStream tells. */
interface Buffered {
  _writableState: { buffered: number }
  /** Bytes written that have not left this host. */
  unsentBytes?: number
  minRttMs?: number
  /** Bytes sent and not acknowledged. */
  inflight: number
  packetsReceived: number
  rtt: number
  retransmits?: number
}

/** The parts of a UDXStream that describe its path. */
interface RawPath {
  socket?: PathSocket | null
  remotePort: number
  path: { knownMtu(): number | undefined; watchMtu(bytes?: number): void; confirmMtu(bytes: number): void }
}

interface ConnectionHandlers {
  received(bytes: Buffer): void
  /** There is room again. */
  drained(): void
  /** Other traffic on the path gets no response. */
  doubted(): void
  /** Called once, unless ended here. */
  lost(reason: string): void
}

/** A connection in use: frames out, messages in, and how much waits in it. */
export class OpenConnection {
  readonly connection: Connection
  /** After `end`: resolves when nothing more goes out. */
  closed: Promise<void> = Promise.resolve()
  readonly #handlers: ConnectionHandlers
  #datagramPath: DatagramPath | undefined
  #isOver = false

  constructor(connection: Connection, handlers: ConnectionHandlers) {
    this.connection = connection
    this.#handlers = handlers
    const { stream } = connection
    stream.on('data', (bytes) => {
      if (!this.#isOver) handlers.received(bytes as Buffer)
    })
    stream.on('drain', () => this.#drained())
    // Of a UDXStream.
    stream.rawStream.on('sent' as 'drain', () => this.#drained())
    stream.on('error', (error) => this.#lost(error.message))
    stream.on('end', () => this.#lost('the peer closed the connection'))
    stream.on('close', () => this.#lost('the connection was closed'))
  }

  get waiting(): Waiting {
    const { stream } = this.connection
    const raw = stream.rawStream as unknown as Buffered
    const { buffered } = (stream as unknown as Buffered)._writableState
    if (raw.unsentBytes !== undefined) {
      return { bytes: buffered + raw.unsentBytes, isAll: true, roundTripMs: raw.minRttMs }
    }
    return { bytes: buffered + raw._writableState.buffered, isAll: false }
  }

  /** Undefined unless the transport is UDX. */
  get delivery(): Delivery | undefined {
    const raw = this.connection.stream.rawStream as unknown as Buffered
    if (raw.unsentBytes === undefined) return undefined
    const isComplete = raw.inflight === 0 && this.waiting.bytes === 0
    return { isComplete, receivedPackets: raw.packetsReceived, rttMs: raw.rtt }
  }

  /** Undefined unless the connection is direct UDP. */
  get datagramPath(): DatagramPath | undefined {
    const { stream, pathKind, host } = this.connection
    const raw = stream.rawStream as unknown as RawPath | null
    if (pathKind !== 'udp' || host === undefined || !raw?.socket) return undefined
    const { socket, remotePort: port } = raw
    const known = this.#datagramPath
    if (known?.socket === socket && known.host === host && known.port === port) return known
    this.#datagramPath = {
      socket,
      host,
      port,
      mtuBytes: () => raw.path.knownMtu(),
      sentLarge: (bytes) => raw.path.watchMtu(bytes),
      delivered: (bytes) => raw.path.confirmMtu(bytes),
      doubt: this.#handlers.doubted,
    }
    return this.#datagramPath
  }

  /** Undefined where the kernel retransmits. */
  get lostPackets(): number | undefined {
    return (this.connection.stream.rawStream as unknown as Buffered | null)?.retransmits
  }

  /** Returns the size before encryption. */
  write(frame: Frame, acknowledgement: Acknowledgement): number {
    if (this.#isOver) return 0
    const { stream } = this.connection
    const bytes = encodeFrame(frame, acknowledgement, (size) => stream.alloc(size))
    stream.write(bytes)
    return bytes.length
  }

  /** Sends what was written, then closes; the connection is cut after the timeout. Nothing more is received. */
  end(timeoutMs: number): void {
    if (this.#isOver) return
    this.#isOver = true
    const { stream } = this.connection
    stream.end(null)
    const timer = setTimeout(() => stream.destroy(), timeoutMs)
    this.closed = new Promise((resolve) => {
      stream.once('close', () => {
        clearTimeout(timer)
        resolve()
      })
    })
  }

  #drained(): void {
    if (!this.#isOver) this.#handlers.drained()
  }

  #lost(reason: string): void {
    if (this.#isOver) return
    this.#isOver = true
    this.connection.stream.destroy()
    this.#handlers.lost(reason)
  }
}
