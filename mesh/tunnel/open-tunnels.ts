import { Signal } from '../concurrency/signal.ts'
import type { Channel, ChannelHandlers, Links, PeerKey } from '../link/links.ts'
import { anyRole, peersOnly, type Role } from '../link/links.ts'
import type { Logger } from '../logger/logger.ts'
import { decodeRefusal, encodeUnknownPurpose } from './refusal.ts'
import { type SessionStream, TunnelSession } from './session.ts'
import { TunnelStream, tunnelOf } from './tunnel-stream.ts'
import type { Tunnel, TunnelRequest, Tunnels } from './tunnels.ts'

const defaultDeadlineMs = 10_000

type Take = (tunnel: Tunnel, request: TunnelRequest, peer: PeerKey) => void | Promise<void>

export interface ListedTunnels extends Tunnels {
  /** The purposes that are accepted. */
  readonly purposes: ReadonlyMap<string, { take: Take; roles: readonly Role[] }>
}

/** Tunnels over these links; to be called before the links know any peer. They end with the links. */
export function openTunnels(links: Links, log: Logger, nameOf?: (peer: PeerKey) => string | undefined): ListedTunnels {
  return new LinkTunnels(links, log, (peer) => nameOf?.(peer) ?? peer.slice(0, 8))
}

class LinkTunnels implements ListedTunnels {
  readonly #links: Links
  readonly #log: Logger
  readonly #nameOf: (peer: PeerKey) => string
  readonly #sessions = new Map<PeerKey, TunnelSession>()
  readonly purposes = new Map<string, { take: Take; roles: readonly Role[] }>()
  /** Sessions that ended because both ends agreed to close the link. */
  readonly #closedIdle = new WeakSet<TunnelSession>()
  readonly #sessionOpened = new Signal()

  constructor(links: Links, log: Logger, nameOf: (peer: PeerKey) => string) {
    this.#nameOf = nameOf
    this.#links = links
    this.#log = log
    links.serve({ name: 'tunnel', priority: 'bulk', roles: anyRole, opened: (channel) => this.#opened(channel) })
  }

  accept(purpose: string, take: Take, roles = peersOnly): void {
    this.purposes.set(purpose, { take, roles })
  }

  async open(peer: PeerKey, request: TunnelRequest, deadlineMs = defaultDeadlineMs): Promise<Tunnel> {
    const endMs = performance.now() + deadlineMs
    const release = this.#links.hold(peer)
    try {
      for (;;) {
        const session = await this.#session(peer, endMs)
        try {
          return await this.#request(session, peer, request, { endMs, deadlineMs })
        } catch (error) {
          // The link was closing when it was held. The peer has not seen the request, so it can be repeated.
          if (!this.#closedIdle.has(session)) throw error
        }
      }
    } finally {
      release()
    }
  }

  async #request(
    session: TunnelSession,
    peer: PeerKey,
    request: TunnelRequest,
    { endMs, deadlineMs }: { endMs: number; deadlineMs: number },
  ): Promise<Tunnel> {
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    let phase: 'requested' | 'accepted' | 'open' = 'requested'
    const stream = session.open(JSON.stringify(request), {
      accepted() {
        phase = 'accepted'
        resolve()
      },
      data: (bytes) => tunnel.received(bytes),
      ended: () => tunnel.ended(),
      reset(reason) {
        if (phase === 'requested') reject(decodeRefusal(reason))
        else if (phase === 'open') tunnel.wasReset(reason)
        // It arrived together with the accept, so the caller has yet to get the tunnel and add its listeners.
        else setImmediate(() => tunnel.wasReset(reason))
      },
    })
    // A reset before the caller listens must not be an uncaught error. TunnelReader still reports it.
    const tunnel: TunnelStream = new TunnelStream(stream).on('error', () => {})
    // With a negative delay, Bun writes a warning that is not JSON into the log.
    const leftMs = Math.max(0, endMs - performance.now())
    const timer = setTimeout(() => {
      const late = `${this.#nameOf(peer)} did not accept a tunnel for ${request.purpose} in ${deadlineMs} ms`
      stream.reset(late)
      reject(new Error(late))
    }, leftMs)
    try {
      await promise
      phase = 'open'
      return tunnel
    } finally {
      clearTimeout(timer)
    }
  }

  #opened(channel: Channel): ChannelHandlers {
    const { peer } = channel
    const session = new TunnelSession({
      send: (frame) => channel.send(frame),
      hold: () => this.#links.hold(peer),
      opening: (stream, request) => void this.#opening(stream, request, peer),
    })
    this.#sessions.set(peer, session)
    this.#sessionOpened.notify()
    return {
      received: (message) => session.receive(message),
      drained: () => session.drained(),
      closed: (isIdle) => {
        if (isIdle) this.#closedIdle.add(session)
        if (this.#sessions.get(peer) === session) this.#sessions.delete(peer)
        session.close(`the link to ${this.#nameOf(peer)} is gone`)
      },
    }
  }

  async #opening(stream: SessionStream, text: string, peer: PeerKey): Promise<void> {
    const tunnel = tunnelOf(stream)
    try {
      const request = parseRequest(text)
      const served = this.purposes.get(request.purpose)
      if (served === undefined) throw new Error(encodeUnknownPurpose(request.purpose))
      const role = this.#links.roleOf(peer)
      if (role === undefined || !served.roles.includes(role)) {
        throw new Error(`a node with the role ${role} may not open tunnels for ${request.purpose}`)
      }
      await served.take(tunnel, request, peer)
      stream.accept()
    } catch (error) {
      const { message } = error as Error
      this.#log.debug('a tunnel was refused', { peer: this.#nameOf(peer), reason: message })
      stream.reset(message)
      tunnel.wasReset(message)
    }
  }

  async #session(peer: PeerKey, endMs: number): Promise<TunnelSession> {
    for (;;) {
      const session = this.#sessions.get(peer)
      if (session !== undefined) return session
      const leftMs = endMs - performance.now()
      if (leftMs <= 0) throw new Error(`there is no link to ${this.#nameOf(peer)}`)
      await this.#sessionOpened.next(leftMs)
    }
  }
}

/** Throws when a peer sent something else. */
function parseRequest(text: string): TunnelRequest {
  const { purpose, metadata } = JSON.parse(text) as Partial<TunnelRequest>
  const isText = (value: unknown): value is string => typeof value === 'string'
  if (!isText(purpose) || !Object.values(metadata ?? {}).every(isText)) throw new Error('invalid tunnel request')
  return metadata === undefined ? { purpose } : { purpose, metadata }
}
