import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { createServer as createTlsServer } from 'node:tls'
import { tooManyRequests } from '../../../../api/object/status.ts'
import type { Gateway } from '../../../../api/server/gateway.ts'
import type { ForwardLink, ForwardTarget } from '../model/protocol.ts'
import { proxyConnection } from './forward-connection.ts'
import { entryPath } from './forward-gate.ts'
import { newSecret } from './secrets.ts'
import { reviewMs, type Session, type Sessions, type SignedIn } from './sessions.ts'

const maxOfOneUser = 8
const maxConnections = 64

export interface ForwardSources {
  gateway: Gateway
  sessions: Sessions
  /** Those of the page. */
  host: string
  tls?: { cert: string; key: string }
}

interface Forward {
  session: Session
  link: ForwardLink
  stop(): void
}

/**
 * Ports of pods, each on a port of its own beside the page's. So what a pod serves is another origin to the browser, and
 * gets neither at the page nor at its session. A forward lasts as long as its session and the right to it.
 */
export class Forwards {
  readonly #open = new Set<Forward>()
  #isStopped = false

  constructor(private readonly sources: ForwardSources) {}

  of(session: Session): ForwardLink[] {
    return [...this.#open].filter((forward) => forward.session === session).map(({ link }) => link)
  }

  /** Throws ApiError. */
  async open({ session, visitor }: SignedIn, target: ForwardTarget): Promise<ForwardLink> {
    const { gateway, sessions } = this.sources
    const [namespace, pod] = [target.namespace, target.pod].map(encodeURIComponent)
    const path = `/api/v1/namespaces/${namespace}/pods/${pod}/portforward?ports=${target.port}`
    const { stream: connect, leave } = await gateway.portForward(visitor, path)
    const gate = { secret: newSecret(), ownPort: 0, isSecure: this.sources.tls !== undefined }
    const listener = await this.#listen(visitor.address, (socket) => proxyConnection(socket, gate, connect)).catch(
      (error) => {
        leave()
        throw error
      },
    )
    gate.ownPort = listener.port
    const review = async () => {
      if (await sessions.isLive(session)) gateway.assertAllowed(session.user, path)
      else stop()
    }
    const reviews = setInterval(() => review().catch(stop), reviewMs)
    const stop = () => {
      if (!this.#open.delete(forward)) return
      clearInterval(reviews)
      listener.stop()
      leave()
    }
    const forward = { session, link: { ...target, ownPort: listener.port, path: `${entryPath}${gate.secret}` }, stop }
    this.#open.add(forward)
    if (this.#isStopped) stop()
    if ([...this.#open].filter((other) => other.session.user.name === session.user.name).length > maxOfOneUser) {
      stop()
      throw tooManyRequests(`you forward ${maxOfOneUser} ports already: stop one of them first`, 1)
    }
    return forward.link
  }

  close(session: Session, ownPort: number): void {
    for (const forward of this.#open)
      if (forward.session === session && forward.link.ownPort === ownPort) forward.stop()
  }

  stop(): void {
    this.#isStopped = true
    for (const forward of this.#open) forward.stop()
  }

  /** For one address alone: the cookie also goes to whatever else the browser visits on this host. */
  async #listen(address: string, serve: (socket: Socket) => Promise<void>) {
    const { host, tls } = this.sources
    const sockets = new Set<Socket>()
    const take = (socket: Socket) => {
      sockets.add(socket)
      socket.on('close', () => sockets.delete(socket))
      // A connection that breaks concerns nobody but its browser, which sees it.
      socket.on('error', () => socket.destroy())
      if (socket.remoteAddress === address) serve(socket).catch(() => socket.destroy())
      else socket.destroy()
    }
    const server = tls ? createTlsServer(tls, take) : createServer(take)
    server.maxConnections = maxConnections
    // Any free port: a fixed one would give the next pod what this one has left in the browser.
    await once(server.listen(0, host), 'listening')
    const stop = () => {
      server.close()
      for (const socket of sockets) socket.destroy()
    }
    return { port: (server.address() as AddressInfo).port, stop }
  }
}
