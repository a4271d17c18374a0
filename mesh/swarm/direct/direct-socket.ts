import NoiseSecretStream, { type NoiseKeyPair } from '@hyperswarm/secret-stream'
import type { PeerKey } from '../../link/links.ts'
import type { IsOverlayAddress } from '../../link/underlay-addresses.ts'
import type { UDXSocket } from '../../udx/socket.ts'
import type { UDXStream } from '../../udx/stream.ts'
import { UDX } from '../../udx/udx.ts'
import { type Endpoint, formatEndpoint } from '../endpoint.ts'
import { HandshakeLimiter } from '../handshake-limiter.ts'
import { NoiseWrap } from '../internals/hyperdht.ts'
import {
  decodeHandshakeDatagram,
  decodeStreamId,
  encodeHandshakeDatagram,
  encodeStreamId,
  type HandshakeDatagram,
  newToken,
} from './handshake-datagram.ts'

/** The pauses between the transmissions of a request. The end that dials second gets through with its first one. */
const retransmissionsMs = [250, 250, 500, 1000, 2000, 3000]
/** How long a response is cached for retransmission. */
const responseKeptMs = 10_000
const openingDatagram = Buffer.alloc(1)

export interface DirectSocketOptions {
  keyPair: NoiseKeyPair
  isInside?: IsOverlayAddress
  isAllowed(publicKey: Buffer): boolean
  /** May delay the response to an allowed key. Resolves to false if there is to be none. */
  isWanted(peer: PeerKey, host: string): Promise<boolean>
  accept(stream: NoiseSecretStream): void
}

/**
 * A UDP socket that speaks only HyperDHT's Noise handshake, in one datagram each way, and the UDX streams that follow.
 * An unknown key gets no response, and no state is kept for it.
 */
export class DirectSocket {
  /** Gets the datagrams that are neither handshakes nor packets of this socket's streams. */
  receiveOther: ((datagram: Buffer, port: number, host: string) => void) | undefined
  readonly #options: DirectSocketOptions
  readonly #udx: UDX
  readonly #socket: UDXSocket
  readonly #limiter = new HandshakeLimiter()
  readonly #streams = new Set<NoiseSecretStream>()
  /** Cached responses, by request. Undefined while a response is delayed, or if there is none. */
  readonly #responses = new Map<string, Buffer | undefined>()
  /** The dials that wait for a response, by token. */
  readonly #waiting = new Map<string, (response: HandshakeDatagram) => void>()

  /** Throws if the address cannot be bound. */
  constructor({ host, port }: Endpoint, options: DirectSocketOptions) {
    this.#options = options
    this.#udx = new UDX({ isBlocked: options.isInside })
    this.#socket = this.#udx.createSocket({ ipv6Only: host.includes(':') })
    this.#socket.bind(port, host)
    this.#socket.on('message', (datagram: Buffer, from: Endpoint) => this.#received(datagram, from))
  }

  get port(): number {
    return this.#socket.address()!.port
  }

  send(datagram: Uint8Array, port: number, host: string): void {
    this.#socket.trySend(datagram, port, host)
  }

  /** Makes stateful firewalls on this side accept datagrams from that endpoint. */
  openFirewall({ host, port }: Endpoint): void {
    this.#socket.trySend(openingDatagram, port, host)
  }

  /** Rejects only for a wrong response, or when the signal aborts. */
  async dial(peer: PeerKey, to: Endpoint, signal: AbortSignal): Promise<NoiseSecretStream> {
    signal.throwIfAborted()
    const noise = new NoiseWrap(this.#options.keyPair, Buffer.from(peer, 'hex'))
    const raw = this.#createStream()
    const token = newToken()
    const request = encodeHandshakeDatagram({ kind: 'ask', token, noise: encodeStreamId(noise, raw.id) })
    let timer: ReturnType<typeof setTimeout> | undefined
    const send = (count: number): void => {
      this.#socket.trySend(request, to.port, to.host)
      if (count < retransmissionsMs.length) timer = setTimeout(send, retransmissionsMs[count], count + 1)
    }
    try {
      send(0)
      const response = await new Promise<HandshakeDatagram>((resolve, reject) => {
        this.#waiting.set(token.toString('hex'), resolve)
        signal.addEventListener('abort', () => reject(signal.reason as Error), { once: true })
      })
      const remoteId = decodeStreamId(noise, response.noise)
      if (remoteId === undefined) throw new Error(`${formatEndpoint(to)} sent an unexpected response`)
      return this.#connect(raw, remoteId, to, noise, true)
    } catch (error) {
      raw.destroy()
      throw error
    } finally {
      clearTimeout(timer)
      this.#waiting.delete(token.toString('hex'))
    }
  }

  async close(): Promise<void> {
    for (const stream of this.#streams) stream.destroy()
    await this.#socket.close()
  }

  #received(datagram: Buffer, from: Endpoint): void {
    const message = decodeHandshakeDatagram(datagram)
    if (message === undefined) this.receiveOther?.(datagram, from.port, from.host)
    if (message === undefined || from.port === 0 || this.#socket.closing) return
    if (message.kind === 'answer') this.#waiting.get(message.token.toString('hex'))?.(message)
    else void this.#respond(message, from)
  }

  async #respond({ token, noise }: HandshakeDatagram, from: Endpoint): Promise<void> {
    const request = noise.toString('hex')
    const cached = this.#responses.get(request)
    if (cached !== undefined) this.#socket.trySend(cached, from.port, from.host)
    if (this.#responses.has(request)) return
    if (!this.#limiter.tryAcquire(from.host, performance.now())) return
    const wrap = new NoiseWrap(this.#options.keyPair)
    const remoteId = decodeStreamId(wrap, noise)
    if (remoteId === undefined || !this.#options.isAllowed(wrap.remotePublicKey!)) return
    this.#responses.set(request, undefined)
    const isWanted = await this.#options.isWanted(wrap.remotePublicKey!.toString('hex'), from.host)
    setTimeout(() => this.#responses.delete(request), responseKeptMs).unref()
    if (!isWanted || this.#socket.closing) return
    const raw = this.#createStream()
    const response = encodeHandshakeDatagram({ kind: 'answer', token, noise: encodeStreamId(wrap, raw.id) })
    this.#responses.set(request, response)
    this.#socket.trySend(response, from.port, from.host)
    this.#options.accept(this.#connect(raw, remoteId, from, wrap, false))
  }

  /** A stream's id is all that protects it from forged packets, so it must not follow from the ids that others have seen. */
  #createStream(): UDXStream {
    return this.#udx.createStream(crypto.getRandomValues(new Uint32Array(1))[0]!)
  }

  #connect(raw: UDXStream, remoteId: number, to: Endpoint, noise: NoiseWrap, isInitiator: boolean): NoiseSecretStream {
    raw.connect(this.#socket, remoteId, to.port, to.host)
    const stream = new NoiseSecretStream(isInitiator, raw, { handshake: noise.final() })
    this.#streams.add(stream)
    stream.once('close', () => this.#streams.delete(stream))
    // Until its owner has a listener.
    stream.on('error', () => {})
    return stream
  }
}
