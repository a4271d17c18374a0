import { createSecureContext } from 'node:tls'
import type { Socket, TCPSocketListener } from 'bun'
import { FairSlots } from '../../../mesh/concurrency/fair-slots.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import type { ClientCertificate } from '../../auth/certificate-user.ts'
import { ClientCertificates } from '../../auth/client-certificate.ts'
import type { Revocations } from '../../auth/revocations.ts'
import { type Deadlines, Sweeper } from '../request/deadlines.ts'
import type { HttpVersion } from '../request/http-version.ts'
import type { RequestInfo } from '../request/request-info.ts'
import { BytePipe, type Pausable } from '../stream/byte-pipe.ts'
import { releaseBuffer } from '../stream/release-buffer.ts'
import { SocketTransport } from '../stream/spdy/socket-transport.ts'
import type { ClientTransport, UpgradedConnection } from '../stream/upgraded-connection.ts'
import type { Activity } from './activity.ts'
import type { AcquiredBackend } from './backends.ts'
import { type InputBackpressure, SharedPause } from './backpressure.ts'
import { Http2Responses } from './early-headers.ts'
import { Http1Activity } from './http1-activity.ts'
import { Http2Activity } from './http2-activity.ts'
import { maxHeadBytes, parseUpgradeHead, type RequestHead } from './request-head.ts'

export interface ServingCertificate {
  certificatePem: string
  keyPem: string
  /** Replaces the option of this name while the certificate is served. */
  clientAuthorities?: string[]
}

export interface TlsTerminatorOptions {
  host: string
  port: number
  serving: ServingCertificate
  /** The CAs for client certificates, as PEM. */
  clientAuthorities: string[]
  /**
   * The unix socket of the HTTP server for this caller. `certificate` is undefined if the client has no trusted
   * certificate.
   */
  backendFor(certificate: ClientCertificate | undefined, httpVersion: HttpVersion, address: string): AcquiredBackend
  /** Takes over a connection that upgrades from HTTP, to SPDY or to a protocol that is proxied to a pod. */
  upgrade(
    head: RequestHead,
    certificate: ClientCertificate | undefined,
    transport: ClientTransport,
    address: string,
  ): Promise<UpgradedConnection | undefined>
  /** Whether an aggregated API server handles this request. */
  isOfOthers(info: RequestInfo): boolean
  /** Learns which connection each WebSocket client uses, so that the client can be paused. */
  holds: InputBackpressure
  /** One source address gets a quarter of them. */
  maxConnections: number
  deadlines: Deadlines
  /** A connection is reset when its client certificate is revoked. */
  revocations: Revocations
  log: Logger
}

const keepAliveMs = 60_000
/** Bytes that a client may send before the backend is connected. */
const earlyBytes = 64 * 1024

const newline = 0x0a
/** What a connection of HTTP/2 begins with. */
const preface = 'PRI * HTTP/2.0\r\n'

/** ALPN as on the wire: a length byte before each name. */
const alpn = Buffer.from('\x02h2\x08http/1.1', 'latin1')

interface Connection {
  /** Where it comes from. */
  address: string
  certificate?: ClientCertificate
  /** The first bytes decide whether the connection goes to a backend or is upgraded. */
  state: 'handshake' | 'undecided' | 'backend' | 'upgrading' | 'upgraded' | 'over'
  /** Time spent in the current state, for states that have a deadline. */
  waitedMs: number
  activity?: Activity
  upgraded?: UpgradedConnection
  transport?: SocketTransport
  toBackend?: BytePipe
  toClient?: BytePipe
  backend?: Socket<undefined>
  early: Buffer[]
  earlyLength: number
  release?: () => void
  isClosed: boolean
}

/**
 * Terminates TLS with client certificates on one port. Bun.serve verifies client certificates but does not expose them
 * (bun 1.5.0), so this class reads the certificate and forwards the bytes over a unix socket to a plain Bun.serve for
 * that caller.
 */
export class TlsTerminator {
  #options: TlsTerminatorOptions
  #tls: ReturnType<typeof tlsOptions>
  #listener: TCPSocketListener<undefined>
  #connections: FairSlots<Socket<Connection>>
  #sweeper: Sweeper
  #unsubscribe: () => void
  #clients: ClientCertificates

  constructor(options: TlsTerminatorOptions) {
    this.#options = options
    this.#tls = tlsOptions(options, options.serving)
    this.#clients = new ClientCertificates(this.#tls.ca)
    const { maxConnections, deadlines } = options
    this.#connections = new FairSlots(maxConnections, Math.ceil(maxConnections / 4), ({ data }) => !isBusy(data))
    this.#sweeper = new Sweeper(Math.min(...Object.values(deadlines)), (elapsedMs) => {
      for (const socket of this.#connections.items()) this.#expire(socket, elapsedMs)
      return this.#connections.size > 0
    })
    this.#listener = Bun.listen<undefined>({
      hostname: options.host,
      port: options.port,
      // What comes in is read by the TLS socket above.
      socket: { open: (raw) => this.#open(raw), data() {}, error() {} },
    })
    this.#unsubscribe = options.revocations.subscribe(() => {
      for (const socket of [...this.#connections.items()]) {
        if (socket.data.certificate && !options.revocations.accepts(socket.data.certificate)) socket.terminate()
      }
    })
  }

  get port(): number {
    return this.#listener.port
  }

  get connections(): number {
    return this.#connections.size
  }

  /**
   * Sets the certificate for new connections. Open connections continue. Throws and changes nothing if it is invalid.
   */
  serve(serving: ServingCertificate): void {
    const tls = tlsOptions(this.#options, serving)
    createSecureContext({ cert: tls.cert, key: tls.key })
    this.#clients = new ClientCertificates(tls.ca)
    this.#tls = tls
  }

  stop(): void {
    this.#unsubscribe()
    this.#listener.stop(true)
    this.disconnect()
  }

  disconnect(): void {
    for (const socket of [...this.#connections.items()]) socket.terminate()
  }

  /** TLS is begun here and not by the listener, whose certificate cannot be changed (bun 1.5.0). */
  #open(raw: Socket<undefined>): void {
    // Undefined where the client has reset it already, as some probes do.
    const address = plainAddress(raw.remoteAddress ?? '')
    if (!this.#connections.makeRoom(address, (evicted) => evicted.terminate())) {
      raw.terminate()
      return
    }
    raw.setNoDelay(true)
    // Detects dead peers, even on idle connections.
    raw.setKeepAlive(true, keepAliveMs)
    const data: Connection = { address, state: 'handshake', waitedMs: 0, early: [], earlyLength: 0, isClosed: false }
    const [, socket] = raw.upgradeTLS<Connection>({
      data,
      tls: this.#tls,
      // Not in bun-types 1.5.0.
      ...({ isServer: true } as object),
      socket: {
        handshake: (socket, success, problem) => this.#handshake(socket, success, problem),
        data: (socket, chunk) => this.#data(socket, chunk),
        drain: (socket) => {
          // The client is still reading the end of its last response.
          if (socket.data.toClient?.heldBytes) restartDeadline(socket.data)
          socket.data.toClient?.drain()
          socket.data.transport?.drain()
        },
        end(socket) {
          socket.data.toBackend?.end()
          socket.data.upgraded?.close()
        },
        close: (socket) => this.#close(socket),
        error: (socket) => this.#close(socket),
      },
    })
    this.#connections.add(address, socket)
    this.#sweeper.start()
  }

  #expire(socket: Socket<Connection>, elapsedMs: number): void {
    const { data } = socket
    if (isBusy(data)) return
    const { handshakeMs, headersMs, idleMs } = this.#options.deadlines
    const activity = data.state === 'backend' ? data.activity : undefined
    if (!activity) {
      data.waitedMs += elapsedMs
      const deadlineMs = data.state === 'handshake' ? handshakeMs : data.state === 'undecided' ? headersMs : idleMs
      if (data.waitedMs > deadlineMs) socket.terminate()
      return
    }
    activity.waitedMs += elapsedMs
    if (activity.phase === 'headers' && activity.waitedMs > headersMs) socket.terminate()
    else if (activity.waitedMs > idleMs) {
      const farewell = activity.farewell()
      if (farewell) data.toClient?.write(farewell)
      finish(data)
    }
  }

  #handshake(socket: Socket<Connection>, success: boolean, problem: Error | null): void {
    const { data } = socket
    const verdict = { isTrusted: success && socket.authorized, code: (problem as { code?: string } | null)?.code }
    data.certificate = this.#clients.read(socket.getPeerCertificate(), verdict)
    if (data.state === 'handshake') data.state = 'undecided'
    data.waitedMs = 0
  }

  /** Routes the connection by its first request, which nearly always goes to a backend. */
  #decide(socket: Socket<Connection>): void {
    const { early } = socket.data
    const first = early.length === 1 ? early[0]! : Buffer.concat(early)
    const head = parseUpgradeHead(first, this.#options.isOfOthers)
    if (head === 'incomplete') return
    if (head) void this.#upgrade(socket, head, first.subarray(head.length))
    else this.#connectBackend(socket, first.toString('latin1', 0, preface.length) === preface ? 'http2' : 'http1')
  }

  async #upgrade(socket: Socket<Connection>, head: RequestHead, rest: Buffer): Promise<void> {
    const { data } = socket
    data.state = 'upgrading'
    data.early = [rest]
    const transport = Object.assign(new SocketTransport(socket), { terminate: () => socket.terminate() })
    data.transport = transport
    const upgraded = await this.#options.upgrade(head, data.certificate, transport, data.address)
    if (!upgraded) {
      // The client has its response. Keep reading and discarding input, in order to see the connection close.
      data.state = 'over'
      data.waitedMs = 0
      data.early = []
      if (data.earlyLength > earlyBytes && !data.isClosed) socket.resume()
      return
    }
    if (data.isClosed) {
      upgraded.close()
      return
    }
    data.state = 'upgraded'
    data.upgraded = upgraded
    for (const chunk of data.early) if (chunk.length > 0) upgraded.receive(chunk)
    data.early = []
    if (data.earlyLength > earlyBytes) socket.resume()
  }

  #connectBackend(socket: Socket<Connection>, httpVersion: HttpVersion): void {
    const { data } = socket
    data.state = 'backend'
    const { path, release } = this.#options.backendFor(data.certificate, httpVersion, data.address)
    const activity = httpVersion === 'http2' ? new Http2Activity() : new Http1Activity()
    data.activity = activity
    for (const chunk of data.early) activity.fromClient(chunk)
    data.release = release
    const frames = httpVersion === 'http2' ? new Http2Responses() : undefined
    const write = (bytes: Buffer) => data.toClient?.write(bytes)
    // Both the pipe and WebSocket backpressure can pause the client.
    const source = new SharedPause(socket)
    const { holds } = this.#options
    void Bun.connect<undefined>({
      unix: path,
      data: undefined,
      socket: {
        open: (backend) => this.#join(socket, source, backend),
        data(_, chunk) {
          activity.fromServer(chunk)
          if (frames) frames.pass(chunk, write)
          else write(holds.passed(chunk, source))
          releaseBuffer(chunk)
        },
        drain: () => data.toBackend?.drain(),
        end: () => finish(data),
        close: () => {
          if (!data.isClosed) finish(data)
        },
        error: () => socket.terminate(),
      },
    }).catch((error) => {
      this.#options.log.error('the server behind the TLS front cannot be reached', { error: String(error) })
      socket.terminate()
    })
  }

  #join(socket: Socket<Connection>, source: Pausable, backend: Socket<undefined>): void {
    const { data } = socket
    if (data.isClosed) {
      backend.end()
      return
    }
    data.backend = backend
    data.toBackend = new BytePipe(backend, source)
    data.toClient = new BytePipe(socket, backend)
    const isHeld = data.earlyLength > earlyBytes
    for (const chunk of data.early) data.toBackend.write(chunk)
    data.early = []
    if (isHeld && data.toBackend.heldBytes === 0) socket.resume()
  }

  #data(socket: Socket<Connection>, chunk: Buffer): void {
    const { data } = socket
    if (data.state === 'over') return
    data.activity?.fromClient(chunk)
    if (data.toBackend) {
      data.toBackend.write(chunk)
      return
    }
    if (data.upgraded) {
      const taken = data.upgraded.receive(chunk)
      if (taken) void this.#holdUntil(socket, taken)
      return
    }
    data.early.push(Buffer.from(chunk))
    data.earlyLength += chunk.length
    // Headers end with a newline, so input that arrives byte by byte is not parsed again for each byte.
    const mayDecide = data.state === 'undecided' && (chunk.includes(newline) || data.earlyLength >= maxHeadBytes)
    if (mayDecide) this.#decide(socket)
    if (data.earlyLength > earlyBytes && !data.toBackend) socket.pause()
  }

  async #holdUntil(socket: Socket<Connection>, taken: Promise<void>): Promise<void> {
    socket.pause()
    await taken
    if (!socket.data.isClosed) socket.resume()
  }

  #close(socket: Socket<Connection>): void {
    const { data } = socket
    if (data.isClosed) return
    data.isClosed = true
    this.#connections.delete(socket)
    data.backend?.end()
    data.upgraded?.close()
    data.transport?.close()
    data.release?.()
  }
}

function isBusy({ state, activity }: Connection): boolean {
  return state === 'upgrading' || state === 'upgraded' || (state === 'backend' && activity?.phase === 'busy')
}

function restartDeadline(data: Connection): void {
  data.waitedMs = 0
  if (data.activity) data.activity.waitedMs = 0
}

/** Closes after what is still to be sent. A client that does not take it is reset at the idle deadline. */
function finish(data: Connection): void {
  data.state = 'over'
  data.waitedMs = 0
  data.toClient?.end()
}

/** Unwraps an IPv4-mapped IPv6 address. */
function plainAddress(address: string): string {
  const isMapped = address.startsWith('::ffff:') && address.includes('.')
  return isMapped ? address.slice('::ffff:'.length) : address
}

function tlsOptions({ clientAuthorities }: TlsTerminatorOptions, serving: ServingCertificate) {
  return {
    cert: serving.certificatePem,
    key: serving.keyPem,
    ca: serving.clientAuthorities ?? clientAuthorities,
    requestCert: true,
    rejectUnauthorized: false,
    ALPNProtocols: alpn,
  }
}
