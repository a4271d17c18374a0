/** The models of links, peer calls and ARP. A server's name is also its key and its address. */
import { within } from '../../../../../../mesh/clock/deadline.ts'
import type { Envelope, Transport } from '../../../../../../mesh/site-log/message.ts'
import type { VirtualTime } from '../../../../../control/test/virtual-time.ts'
import { PeerCall } from '../../../../../framework/peer-rpc.ts'
import type { ProbeResult } from '../../../failover/neighbour-watch.ts'
import type { GuardSocket, OpenSocket } from '../../../fencing/protocol/exchange.ts'
import { after, type Process } from './process.ts'
import type { Server } from './server.ts'

type Handler = (request: unknown, peer: string) => Promise<unknown>

/** One agent's links. They fail 2 to 6 s after the path does, and are never relayed. */
export class Links implements Transport {
  readonly self: string
  readonly handlers = new Map<string, Handler>()
  readonly #linked = new Set<Server>()
  readonly #changing = new Map<Server, Timer>()
  readonly #listeners = new Set<() => void>()
  #receive: ((envelope: Envelope) => void) | undefined

  constructor(
    private readonly server: Server,
    private readonly process: Process,
  ) {
    this.self = server.name
  }

  status(): { peer: string; state: string }[] {
    return this.server.others.map((other) => ({
      peer: other.name,
      state: this.#linked.has(other) ? 'connected' : 'connecting',
    }))
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  notice(): void {
    const { server } = this
    for (const other of server.others) {
      const isUp = server.isLinkedWith(other)
      const change = () => {
        this.#changing.delete(other)
        this.#linked[isUp ? 'add' : 'delete'](other)
        for (const listener of this.#listeners) listener()
      }
      if (isUp === this.#linked.has(other)) {
        clearTimeout(this.#changing.get(other))
        this.#changing.delete(other)
      } else if (!this.#changing.has(other))
        this.#changing.set(
          other,
          setTimeout(change, isUp ? server.world.random.integer(10, 1500) : server.world.random.integer(2000, 6000)),
        )
    }
  }

  listen(receive: (envelope: Envelope) => void): void {
    this.#receive = receive
  }

  send(to: string, envelope: Envelope): void {
    this.server.sent.siteLogMessages++
    this.#carry(to, (links) => links.#receive?.(envelope))
  }

  ask(
    peer: string,
    { purpose, timeoutMs }: Pick<PeerCall<never>, 'purpose' | 'timeoutMs'>,
    request: unknown,
  ): Promise<unknown> {
    const { promise, resolve } = Promise.withResolvers()
    const arrived = (links: Links) => {
      const handle = links.handlers.get(purpose) ?? (() => Promise.reject(new Error(`${peer} is starting`)))
      const response = handle(structuredClone(request), this.self).then((value) => structuredClone(value))
      const respond = () => links.#carry(this.self, () => this.process.isAlive && resolve(response))
      response.then(respond, respond)
    }
    // A tunnel waits for its link.
    const open = (leftMs: number): unknown =>
      this.#carry(peer, arrived) || (leftMs > 0 && setTimeout(open, 500, leftMs - 500))
    open(timeoutMs - 500)
    return within(timeoutMs, promise, () => new Error(`${peer} does not respond`))
  }

  #carry(name: string, arrived: (links: Links) => void): boolean {
    const { server: from } = this
    const to = from.world.hosts.get(name) as Server
    const { links } = to
    const isLocal = from.site === to.site
    const isOpen = isLocal
      ? from === to || (this.#linked.has(to) && from.sendsPacketsTo(to))
      : from.reachesMain && to.reachesMain
    if (!links || !isOpen || !this.process.isAlive) return false
    after(isLocal ? 1 : from.site.latencyMs + to.site.latencyMs, () => links.process.deliver(() => arrived(links)))
    return true
  }
}

/** Lets the product's peer calls take `Links` for their tunnels. */
export function enablePeerCalls(time: VirtualTime): void {
  type Call = PeerCall<never>
  time.replace(PeerCall.prototype, 'serve', function (this: Call, links: Links, respond: Handler) {
    links.handlers.set(this.purpose, respond)
  } as never)
  time.replace(PeerCall.prototype, 'ask', function (this: Call, links: Links, peer: string, request: unknown) {
    return links.ask(peer, this, request)
  } as never)
}

/** As a packet socket does, it receives the other hosts' requests too. */
export class ArpSocket {
  #asked: ProbeResult[] = []
  readonly #requesters = new Set<string>()

  constructor(private readonly server: Server) {
    server.arpSockets.add(this)
  }

  ask(neighbours: ReadonlyMap<string, string>): void {
    const { server } = this
    for (const other of server.others.filter(
      (one) => neighbours.size > 0 && !server.isArpFiltered && server.sendsFramesTo(one),
    ))
      for (const socket of other.arpSockets) socket.#requesters.add(server.name)
    this.#asked = server.others
      .filter(({ name }) => neighbours.has(name))
      .map((other) => ({
        name: other.name,
        hasResponded: server.getsArpReplyFor(other),
        hasWitness: server.hasCable || server.hasArpProxy,
      }))
  }

  collect({ repliesOnly = false } = {}): ProbeResult[] {
    const results = this.#asked.splice(0)
    if (!repliesOnly) for (const result of results) result.hasResponded ||= this.#requesters.has(result.name)
    this.#requesters.clear()
    return results
  }

  hasAddress = (): boolean => true

  close(): void {
    this.server.arpSockets.delete(this)
  }
}

/** The UDP port of a host's guard, behind a firewall that the agent must open. */
export class GuardPort {
  isAdmitted = false
  #receive: Parameters<OpenSocket>[0] | undefined
  readonly #held: (() => void)[] = []

  constructor(private readonly server: Server) {}

  open(process: Process, receive: Parameters<OpenSocket>[0]): GuardSocket {
    this.#receive = (datagram, from) => process.deliver(() => receive(datagram, from))
    return {
      send: (datagram, to) => this.#send(datagram, this.server.world.hosts.get(to) as Server),
      close: () => {
        this.#receive = undefined
      },
    }
  }

  /** Delivers the held datagrams. */
  release(): void {
    this.server.guardPath = 'open'
    for (const arrive of this.#held.splice(0)) arrive()
  }

  #send(datagram: Buffer, to: Server): void {
    const [{ server }, { port }] = [this, to.guard]
    server.sent.guardDatagrams++
    if (!server.sendsPacketsTo(to) || !port.isAdmitted || [server.guardPath, to.guardPath].includes('blocked')) return
    if (server.isGuardPortClosed || to.isGuardPortClosed) return
    const arrive = () => port.#receive?.(datagram, server.name)
    if (server.guardPath === 'held') this.#held.push(arrive)
    else queueMicrotask(arrive)
  }
}
