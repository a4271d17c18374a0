import type NoiseSecretStream from '@hyperswarm/secret-stream'
import type { ClientCertificate } from '../../../../../api/auth/certificate-user.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import type { Tunnel } from '../../../../../mesh/tunnel/tunnels.ts'
import { shortId } from '../../../access/users/index.ts'
import { provenCertificate } from '../../../operations/dashboard/index.ts'
import { Channel } from '../protocol/channel.ts'
import { type Message, proofOrigin, type StreamRequest, type Welcome } from '../protocol/messages.ts'
import type { SessionSummary } from '../shared/report.ts'
import type { Usage } from './usage.ts'

export interface Caller {
  certificate: ClientCertificate
  /** '' behind a relay. */
  address: string
}

/** Whether the user may still use an open connection. */
export type IsAllowed = () => boolean

export interface SessionOptions {
  nodeName: string
  usage: Usage
  log: Logger
  nowMs(): number
  clientCas(): string[]
  /** The ID of the certificate that belongs to a Noise key. */
  certificateIdOf(key: string): string | undefined
  accepts(certificate: ClientCertificate): boolean
  cluster(): Pick<Welcome, 'network' | 'directory'>
  serve(caller: Caller, request: StreamRequest, tunnel: Tunnel): Promise<IsAllowed | undefined>
  /** The client with this Noise key has been accepted. */
  accepted?(key: string, lacksDht: boolean): void
  /** The last session has ended. */
  idle(): void
}

interface Session {
  certificate: ClientCertificate
  summary: Omit<SessionSummary, 'connections'>
  tunnels: Map<Tunnel, IsAllowed | undefined>
  welcome?: Welcome
}

const helloTimeoutMs = 10_000
/** Anybody can replay a handshake, but cannot continue it. The oldest is closed, so that replays lock nobody out. */
const maxPendingOfKey = 4
/** How often expiry and permissions are checked while there are sessions. */
const reviewMs = 1000

const keyOf = ({ stream }: Channel) => stream.remotePublicKey.toString('hex')

/** Authenticates clients, and ends their sessions and connections when they lose access. */
export class Sessions {
  readonly #pending = new Set<Channel>()
  readonly #sessions = new Map<Channel, Session>()
  #timer: ReturnType<typeof setInterval> | undefined

  constructor(private readonly options: SessionOptions) {}

  accept(stream: NoiseSecretStream, host: () => string | undefined): void {
    const channel: Channel = new Channel(stream, {
      message: (message) => {
        if (message.type === 'hello' && !this.#sessions.has(channel)) this.#authenticate(channel, message, host())
      },
      stream: (request, tunnel) => this.#serve(channel, request, tunnel),
    })
    const others = [...this.#pending].filter((other) => !other.stream.destroying && keyOf(other) === keyOf(channel))
    if (others.length >= maxPendingOfKey) others[0]!.close('too many handshakes')
    if (channel.isClosed) return
    this.#pending.add(channel)
    const timer = setTimeout(() => this.#pending.has(channel) && channel.close('no hello'), helloTimeoutMs).unref()
    stream.once('close', () => {
      clearTimeout(timer)
      this.#pending.delete(channel)
    })
  }

  /** Ends the sessions and connections that are no longer allowed. */
  review(): void {
    for (const [channel, session] of this.#sessions) {
      this.#countBytes(channel, session)
      const refusal = this.#refusalOf(channel, session.certificate)
      if (refusal !== undefined) channel.goodbye(refusal, true)
      for (const [tunnel, isAllowed] of session.tunnels)
        if (isAllowed?.() === false) tunnel.destroy(new Error('the permission for this Service was withdrawn'))
    }
  }

  /** Sends the cluster's nodes and ranges to the clients that do not have them yet. */
  announce(): void {
    if (this.#sessions.size === 0) return
    const cluster = this.options.cluster()
    for (const [channel, session] of this.#sessions) {
      const { user, node } = session.summary
      const welcome: Welcome = { type: 'welcome', user, node, ...cluster }
      if (!Bun.deepEquals(welcome, session.welcome)) channel.send(welcome)
      session.welcome = welcome
    }
  }

  summaries(): SessionSummary[] {
    return [...this.#sessions.values()].map(({ summary, tunnels }) => ({ ...summary, connections: tunnels.size }))
  }

  /** The clients reconnect. */
  disconnect(reason: string): void {
    for (const channel of [...this.#pending, ...this.#sessions.keys()]) channel.goodbye(reason)
  }

  #authenticate(channel: Channel, hello: Extract<Message, { type: 'hello' }>, address?: string): void {
    const { usage, log, clientCas } = this.options
    const challenge = channel.stream.handshakeHash.toString('hex')
    const certificate = provenCertificate({ ...hello, challenge }, proofOrigin, clientCas())
    const reason = certificate ? this.#refusalOf(channel, certificate) : 'the certificate of this profile is not valid'
    if (reason !== undefined) {
      usage.refusals.unauthenticated++
      log.info('a client was refused', { user: certificate?.user.name, address, reason })
      channel.goodbye(reason, true)
      return
    }
    this.options.accepted?.(keyOf(channel), hello.lacksDht === true)
    this.#run(channel, certificate!, address).catch((error: Error) => channel.goodbye(error.message))
  }

  async #run(channel: Channel, certificate: ClientCertificate, address?: string): Promise<void> {
    const { usage, log, nodeName: node, nowMs, idle } = this.options
    const [user, id] = [certificate.user.name, certificate.id!]
    const release = usage.take('sessions', user)
    const summary = { id, user, node, address, sinceMs: nowMs(), sentBytes: 0, receivedBytes: 0 }
    const session: Session = { certificate, summary, tunnels: new Map() }
    this.#pending.delete(channel)
    this.#sessions.set(channel, session)
    this.#timer ??= setInterval(() => this.review(), reviewMs)
    log.info('a client has connected', { user, id: shortId(id), address })
    this.announce()
    const reason = await channel.closed
    log.info('a session has ended', { user, id: shortId(id), reason })
    this.#countBytes(channel, session)
    this.#sessions.delete(channel)
    release()
    if (this.#sessions.size > 0) return
    clearInterval(this.#timer)
    this.#timer = undefined
    idle()
  }

  #refusalOf(channel: Channel, certificate: ClientCertificate): string | undefined {
    const { accepts, certificateIdOf, nowMs } = this.options
    if (nowMs() > certificate.toMs) return `this profile expired at ${new Date(certificate.toMs).toISOString()}`
    if (!accepts(certificate)) return `the access of ${certificate.user.name} was revoked`
    if (certificateIdOf(keyOf(channel)) !== certificate.id) return 'the cluster does not know this profile'
    return undefined
  }

  async #serve(channel: Channel, request: StreamRequest, tunnel: Tunnel): Promise<void> {
    const session = this.#sessions.get(channel)
    if (session === undefined) throw new Error('the client is not authenticated')
    const { certificate, summary, tunnels } = session
    const release = this.options.usage.take(request.type === 'dns' ? 'DNS queries' : 'connections', summary.user)
    const closed = new Promise<void>((resolve) => tunnel.once('close', () => resolve()))
    try {
      tunnels.set(tunnel, await this.options.serve({ certificate, address: summary.address ?? '' }, request, tunnel))
    } finally {
      // A stream that the client resets early counts until the work for it has ended.
      void closed.then(() => {
        tunnels.delete(tunnel)
        release()
      })
    }
  }

  #countBytes({ stream }: Channel, { summary }: Session): void {
    const { bytes } = this.options.usage
    bytes.sent += stream.rawBytesWritten - summary.sentBytes
    bytes.received += stream.rawBytesRead - summary.receivedBytes
    summary.sentBytes = stream.rawBytesWritten
    summary.receivedBytes = stream.rawBytesRead
  }
}
