import type NoiseSecretStream from '@hyperswarm/secret-stream'
import { type SessionStream, TunnelSession } from '../../../../../mesh/tunnel/session.ts'
import { tunnelOf } from '../../../../../mesh/tunnel/tunnel-stream.ts'
import type { Tunnel } from '../../../../../mesh/tunnel/tunnels.ts'
import type { Message, StreamRequest } from './messages.ts'

/** The arguments come from the other end, and are not validated. */
interface ChannelEvents {
  /** A throw closes the channel. */
  message(message: Message): void
  /** A rejection refuses the stream, with its message as the reason. */
  stream?(request: StreamRequest, tunnel: Tunnel): Promise<void>
}

/** The first byte of each Noise message. */
const kinds = { json: 1, frame: 2, ping: 3, pong: 4 }
const keepAliveMs = 5000
const silenceMs = 15_000
const probeMs = 3000
const openTimeoutMs = 20_000
/** The time that a goodbye gets to arrive. */
const lingerMs = 2000
const maxMessageBytes = 256 * 1024
/** Stream data is subject to backpressure. Refusals and pongs are not, so their backlog has a limit. */
const maxBacklogMessages = 20_000

/** One end of the encrypted connection between a client and a node: JSON messages, and many byte streams. */
export class Channel {
  readonly #closed = Promise.withResolvers<string>()
  /** Resolves with the reason. */
  readonly closed = this.#closed.promise
  isClosed = false
  readonly #session: TunnelSession
  #backlog = 0
  #probe: ReturnType<typeof setTimeout> | undefined
  #closesWhenIdle = false

  constructor(
    readonly stream: NoiseSecretStream,
    private readonly events: ChannelEvents,
  ) {
    this.#session = new TunnelSession({
      send: (frame) => this.#write(kinds.frame, frame),
      opening: (opened, request) => void this.#accept(opened, request),
      hold: () => () => queueMicrotask(() => this.#closeIfIdle()),
    })
    stream.setKeepAlive(keepAliveMs)
    stream.setTimeout(silenceMs)
    stream.on('error', ({ message }: Error) => this.close(message))
    stream.on('end', () => stream.destroy())
    stream.on('close', () => this.close('the connection was closed'))
    stream.on('data', (bytes) => this.#received(bytes as Buffer))
    stream.on('drain', () => {
      this.#backlog = 0
      this.#session.drained()
    })
    if (stream.destroying) this.close('the connection was closed')
  }

  send(message: Message): void {
    this.#write(kinds.json, Buffer.from(JSON.stringify(message)))
  }

  /** Rejects with the node's reason. */
  async open(request: StreamRequest): Promise<Tunnel> {
    if (this.isClosed) throw new Error(await this.closed)
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    const stream = this.#session.open(JSON.stringify(request), { data() {}, ended() {}, reset() {} })
    const tunnel = tunnelOf(stream, resolve).on('error', reject)
    const timer = setTimeout(() => tunnel.destroy(new Error('the node did not respond in time')), openTimeoutMs)
    this.probe()
    await promise.finally(() => clearTimeout(timer))
    return tunnel
  }

  /** Closes the channel unless something arrives soon. This notices a dead path sooner than the keepalives do. */
  probe(): void {
    if (this.isClosed || this.#probe !== undefined) return
    const before = this.stream.rawBytesRead
    this.#write(kinds.ping)
    this.#probe = setTimeout(() => {
      this.#probe = undefined
      if (this.stream.rawBytesRead === before) this.close('the node does not respond')
    }, probeMs)
  }

  closeWhenIdle(): void {
    this.#closesWhenIdle = true
    this.#closeIfIdle()
  }

  /** Resets all streams at once, and tells the other end why. */
  goodbye(reason: string, isFinal = false): void {
    this.send({ type: 'goodbye', reason, isFinal })
    this.#finish(reason)
    setTimeout(() => this.stream.destroy(), lingerMs).unref()
  }

  close(reason: string): void {
    this.#finish(reason)
    this.stream.destroy()
  }

  #finish(reason: string): void {
    this.isClosed = true
    clearTimeout(this.#probe)
    this.#session.close(reason)
    this.#closed.resolve(reason)
  }

  #closeIfIdle(): void {
    // Ending the stream, unlike destroying it, still delivers the last frames.
    if (this.#closesWhenIdle && !this.isClosed && this.#session.streams === 0) this.stream.end(null)
  }

  #write(kind: number, bytes: Uint8Array = new Uint8Array()): boolean {
    if (this.isClosed) return false
    if (this.stream.write(Buffer.concat([Uint8Array.of(kind), bytes]))) return true
    if (++this.#backlog > maxBacklogMessages) this.stream.destroy(new Error('the other end does not read'))
    return false
  }

  #received(bytes: Buffer): void {
    if (this.isClosed) return
    clearTimeout(this.#probe)
    this.#probe = undefined
    try {
      if (bytes.length > maxMessageBytes) throw new RangeError('it is too long')
      if (bytes[0] === kinds.frame) this.#session.receive(bytes.subarray(1))
      else if (bytes[0] === kinds.json) this.events.message(JSON.parse(bytes.toString('utf8', 1)))
      else if (bytes[0] === kinds.ping) this.#write(kinds.pong)
    } catch (error) {
      this.close(`the other end sent an invalid message: ${(error as Error).message.slice(0, 200)}`)
    }
  }

  async #accept(stream: SessionStream, request: string): Promise<void> {
    const tunnel = tunnelOf(stream)
    try {
      if (!this.events.stream) throw new Error('a client accepts no connections')
      await this.events.stream(JSON.parse(request), tunnel)
      stream.accept()
    } catch (error) {
      const { message } = error as Error
      stream.reset(message)
      tunnel.wasReset(message)
    }
  }
}
