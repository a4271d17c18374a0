import { connect, type Socket } from 'node:net'
import type { NoiseKeyPair } from '@hyperswarm/secret-stream'
import type { Duplex } from 'streamx'
import { Backoff } from '../../../../mesh/clock/backoff.ts'
import { printableName } from '../../../../mesh/logger/printable.ts'
import { parseAddress } from '../../../network/address/address.ts'
import { holds, type Range } from '../../../network/policy/ranges.ts'
import { sourceTest } from '../../../network/services/source-ranges.ts'
import { socketSettings, splice } from '../../../network/splice.ts'
import type { Route } from './allow-list.ts'
import { proxyHeader } from './proxy-header.ts'
import { type ClientStream, type Offer, type OfferResponse, TunnelConnection } from './tunnel-connection.ts'

export interface Endpoint {
  address: string
  port: number
  /** The clients that NetworkPolicies admit. Absent: all. */
  admits?: Range[]
}

/** Where the clients of a route go on this node: those of a name to its proxy, those of a port to one of `endpoints`. */
export interface Target {
  endpoints: Endpoint[]
  /** The allowed source ranges. Absent: all clients are allowed. */
  allowedFrom?: string[]
}

export interface Offered {
  targets: Map<Route, Target>
  /** By port: the unix sockets of this node's proxy. */
  proxyEntries: Map<number, string>
}

const redialBackoff = { firstMs: 250, maxMs: 10_000 }
/** The length limit for a tunnel server's messages, which end up in events. */
const maxSentence = 300

const sentenceOf = (said: unknown): string => printableName(String(said).slice(0, maxSentence))

export const endpointsFor = ({ endpoints }: Target, client: string): Endpoint[] =>
  endpoints.filter(({ admits }) => !admits || (parseAddress(client) !== undefined && holds(admits, client)))

/** Keeps a node's connection to one tunnel server. The server is untrusted: it can reach only what is published. */
export class TunnelClient {
  /** The server's last response, or why there is none. */
  answer: OfferResponse = { routes: [] }
  readonly #to: { host: string; port: number }
  readonly #keyPair: NoiseKeyPair
  readonly #changed: () => void
  readonly #visits = new Map<Socket, ClientStream>()
  #offered: Offered = { targets: new Map(), proxyEntries: new Map() }
  #line: TunnelConnection<Offer, OfferResponse> | undefined
  #isWelcome = false
  #timer: ReturnType<typeof setTimeout> | undefined
  readonly #backoff = new Backoff(redialBackoff)

  constructor(to: { host: string; port: number }, keyPair: NoiseKeyPair, changed: () => void) {
    this.#to = to
    this.#keyPair = keyPair
    this.#changed = changed
    this.#dial()
  }

  /** Clients of what is no longer offered are cut off. */
  offer(offered: Offered): void {
    const isSame = Bun.deepEquals([...offered.targets.keys()], [...this.#offered.targets.keys()])
    this.#offered = offered
    for (const [socket, visit] of this.#visits) if (!this.#targetOf(visit)) socket.destroy()
    if (this.#isWelcome && !isSame) this.#sayOffer()
  }

  close(): void {
    clearTimeout(this.#timer)
    this.#line?.close()
    this.#line = undefined
  }

  #dial(): void {
    let refusal: string | undefined
    this.#line = new TunnelConnection<Offer, OfferResponse>(connect(this.#to), 'node', this.#keyPair, {
      said: (answer) => {
        refusal = answer.refusal && sentenceOf(answer.refusal)
        if (refusal) return this.#line?.close()
        if (!this.#isWelcome) return this.#sayOffer()
        this.#backoff.reset()
        const routes = answer.routes.filter(([route]) => this.#offered.targets.has(route))
        this.#heard({ routes: routes.map(([route, fault]) => [route, sentenceOf(fault)]) })
      },
      visited: (visit, tunnel) => this.#take(visit, tunnel),
      closed: (reason) => {
        this.#isWelcome = false
        clearTimeout(this.#timer)
        if (this.#line === undefined) return
        this.#timer = setTimeout(() => this.#dial(), this.#backoff.nextMs())
        refusal ??= `no connection (${reason}); it needs --allow-publish, and TCP port ${this.#to.port} open`
        this.#heard({ routes: [], refusal })
      },
    })
  }

  #sayOffer(): void {
    if (this.#line === undefined) return
    this.#isWelcome = true
    this.#line.say({ routes: [...this.#offered.targets.keys()] })
  }

  #heard(answer: OfferResponse): void {
    if (Bun.deepEquals(answer, this.answer)) return
    this.answer = answer
    this.#changed()
  }

  #targetOf({ name, port, client }: ClientStream): Target | undefined {
    const target = this.#offered.targets.get(name === undefined ? Number(port) : String(name))
    return target && sourceTest(target.allowedFrom)(client) ? target : undefined
  }

  #take(said: ClientStream, tunnel: Duplex): void {
    const visit = { ...said, name: said.name?.toString() }
    const target = this.#targetOf(visit)
    if (target === undefined) throw new Error('that is not published')
    const socket =
      visit.name === undefined ? toEndpoint(endpointsFor(target, String(visit.client))) : this.#toProxy(visit)
    this.#visits.set(socket, visit)
    socket.on('close', () => this.#visits.delete(socket))
    splice(tunnel, socket)
  }

  #toProxy(visit: ClientStream): Socket {
    const path = this.#offered.proxyEntries.get(visit.port)
    if (path === undefined) throw new Error('that port is not served')
    const header = proxyHeader(visit)
    const socket = connect({ path, allowHalfOpen: true })
    socket.write(header)
    return socket
  }
}

function toEndpoint(endpoints: Endpoint[]): Socket {
  const endpoint = endpoints[Math.floor(Math.random() * endpoints.length)]
  if (endpoint === undefined) throw new Error('no ready pod admits the client')
  return connect({ host: endpoint.address, port: endpoint.port, ...socketSettings })
}
