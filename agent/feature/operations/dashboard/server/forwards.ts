import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { createServer as createTlsServer } from 'node:tls'
import { tooManyRequests } from '../../../../../api/object/status.ts'
import type { Gateway } from '../../../../../api/server/gateway.ts'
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
  /** The dashboard's own host and certificate. */
  host: string
  tls?: { cert: string; key: string }
}

interface Forward {
  session: Session
  link: ForwardLink
  stop(): void
}

/**
 * Forwards each pod port on a separate port of the dashboard's host. A pod's content is thus another origin for the
 * browser, with no access to the dashboard or its session. A forward ends with its session or its permission.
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
      throw tooManyRequests(`you are already forwarding ${maxOfOneUser} ports: stop one of them first`, 1)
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

  /** Accepts only this client address, because the browser sends the cookie to every other port of this host too. */
  async #listen(address: string, serve: (socket: Socket) => Promise<void>) {
    const { host, tls } = this.sources
    const sockets = new Set<Socket>()
    const take = (socket: Socket) => {
      sockets.add(socket)
      socket.on('close', () => sockets.delete(socket))
      // Only the browser is affected by a broken connection, and it notices.
      socket.on('error', () => socket.destroy())
      if (socket.remoteAddress === address) serve(socket).catch(() => socket.destroy())
      else socket.destroy()
    }
    const server = tls ? createTlsServer(tls, take) : createServer(take)
    server.maxConnections = maxConnections
    // A random port, because with a fixed one the next pod would inherit this pod's browser storage.
    await once(server.listen(0, host), 'listening')
    const stop = () => {
      server.close()
      for (const socket of sockets) socket.destroy()
    }
    return { port: (server.address() as AddressInfo).port, stop }
  }
}
