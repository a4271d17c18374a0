/**
 * The single TCP connection from a node to a tunnel server, encrypted by Noise, whose handshake authenticates the
 * cluster. Each message starts with its kind: JSON, or a frame of a tunnel. The server opens one tunnel for each
 * client.
 */
import type { Socket } from 'node:net'
import NoiseSecretStream, { type NoiseKeyPair } from '@hyperswarm/secret-stream'
import type { Duplex } from 'streamx'
import { type SessionStream, TunnelSession } from '../../../../mesh/tunnel/session.ts'
import { tunnelOf } from '../../../../mesh/tunnel/tunnel-stream.ts'
import type { Route } from './allow-list.ts'

/** Sent by a node after the server's greeting, and at each change. */
export interface Offer {
  routes: Route[]
}

/** Sent by the server as a greeting, in response to each offer, and when its response changes. */
export interface OfferResponse {
  /** Why the cluster may publish nothing. */
  refusal?: string
  /** Each route, with why it is not served, or ''. */
  routes: [Route, string][]
}

/** A client connection at the tunnel server. */
export interface ClientStream {
  client: string
  clientPort: number
  /** The server's port to which the client connected. */
  port: number
  /** Absent where the port itself is published. */
  name?: string
}

/**
 * Data from the other end is not validated. If `visited` throws, the client is refused. If `said` throws, the
 * connection ends.
 */
export interface TunnelConnectionEvents<Heard> {
  opened?(remoteKey: string): void
  said(words: Heard): void
  /** Called for any data, including keepalives. */
  heard?(): void
  visited?(visit: ClientStream, tunnel: Duplex): void
  closed(reason: string): void
}

const kinds = { words: 1, frame: 2 }
/** Until the first message. */
const usualTiming = { keepAliveMs: 2000, silenceMs: 15_000 }
/** Below the common NAT timeout of 30 s. */
const quietTiming = { keepAliveMs: 25_000, silenceMs: 40_000 }
/** The most bytes accepted before authentication. A handshake needs fewer. */
const maxStrangerBytes = 1024
/** Client data is subject to backpressure, but responses and refusals are not, so their backlog has a limit. */
const maxUnreadBytes = 4 * 1024 * 1024

export class TunnelConnection<Said, Heard> {
  readonly #socket: Socket
  readonly #stream: NoiseSecretStream
  readonly #session: TunnelSession
  #unreadBytes = 0
  #reason: string | undefined
  #silence: ReturnType<typeof setTimeout> | undefined

  constructor(socket: Socket, role: 'node' | 'entrance', keyPair: NoiseKeyPair, events: TunnelConnectionEvents<Heard>) {
    this.#socket = socket.setNoDelay(true)
    const stream = new NoiseSecretStream(role === 'node', socket as unknown as Duplex, { keyPair })
    this.#stream = stream
    this.#session = new TunnelSession({
      send: (frame) => this.#send(kinds.frame, frame),
      opening: (opened, request) => take(opened, request, events),
    })
    this.#setTiming(usualTiming)
    let isOpen = false
    socket.on('data', () => {
      if (isOpen) {
        this.#silence?.refresh()
        events.heard?.()
      } else if (socket.bytesRead > maxStrangerBytes) this.close('another program is listening there')
    })
    socket.on('error', ({ code, message }: NodeJS.ErrnoException) => this.close(code ?? message))
    socket.on('end', () => socket.destroy())
    socket.on('close', () => {
      clearTimeout(this.#silence)
      stream.destroy()
      this.#session.close('the connection was lost')
      events.closed(this.#reason ?? 'it closed the connection')
    })
    stream.on('error', ({ message }: Error) => this.close(message))
    stream.on('drain', () => {
      this.#unreadBytes = 0
      this.#session.drained()
    })
    stream.on('data', (message) => this.#received(message as Buffer, events))
    void stream.opened.then((isOpened) => {
      isOpen = isOpened
      if (isOpen && !socket.destroyed) events.opened?.(stream.remotePublicKey.toString('hex'))
    })
  }

  say(words: Said): void {
    // Without `isQuiet`, release 0.6.0 closes a connection that is silent for 15 s.
    this.#send(kinds.words, Buffer.from(JSON.stringify({ ...words, isQuiet: true })))
  }

  /** Opens a tunnel for a client. Rejects if the node refuses, is at its limit, or does not respond in time. */
  visit(visit: ClientStream, timeoutMs: number): Promise<Duplex> {
    return new Promise((resolve, reject) => {
      const stream = this.#session.open(JSON.stringify(visit), { data() {}, ended() {}, reset() {} })
      const timer = setTimeout(() => tunnel.destroy(), timeoutMs)
      const tunnel = tunnelOf(stream, () => {
        clearTimeout(timer)
        resolve(tunnel)
      })
      tunnel.on('close', () => {
        clearTimeout(timer)
        reject(new Error('the node did not accept the connection'))
      })
    })
  }

  close(reason = 'closed here'): void {
    this.#reason ??= reason
    this.#socket.destroy()
  }

  #setTiming({ keepAliveMs, silenceMs }: typeof usualTiming): void {
    this.#stream.setKeepAlive(keepAliveMs)
    clearTimeout(this.#silence)
    this.#silence = setTimeout(() => this.close('it is not responding'), silenceMs)
  }

  #send(kind: number, bytes: Uint8Array): boolean {
    if (this.#stream.write(Buffer.concat([Uint8Array.of(kind), bytes]))) return true
    this.#unreadBytes += bytes.length
    if (this.#unreadBytes > maxUnreadBytes) this.close('it sends requests without reading the responses')
    return false
  }

  #received(message: Buffer, events: TunnelConnectionEvents<Heard>): void {
    try {
      if (message[0] === kinds.frame) this.#session.receive(message.subarray(1))
      if (message[0] !== kinds.words) return
      const words: Heard = JSON.parse(message.toString('utf8', 1))
      if (!this.#socket.destroyed) this.#setTiming(quietTiming)
      events.said(words)
    } catch {
      this.close('it sent an invalid message')
    }
  }
}

function take(stream: SessionStream, request: string, { visited }: TunnelConnectionEvents<never>): void {
  if (visited === undefined) throw new Error('nodes may not open tunnels')
  try {
    visited(JSON.parse(request), tunnelOf(stream))
    stream.accept()
  } catch (error) {
    stream.reset((error as Error).message)
  }
}
