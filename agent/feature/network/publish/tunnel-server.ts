import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net'
import NoiseSecretStream from '@hyperswarm/secret-stream'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import { Reconciler } from '../../../framework/reconciler.ts'
import { isHostName } from '../../../network/address/host-name.ts'
import { splice } from '../../../network/splice.ts'
import { type AllowList, allows, isPort, maxRoutes, namePorts, type Route, routeText } from './allow-list.ts'
import { type Listener, Listeners } from './listeners.ts'
import { proxyHeader } from './proxy-header.ts'
import { type ClientStream, type Offer, type OfferResponse, TunnelConnection } from './tunnel-connection.ts'

export interface TunnelServerOptions {
  /** Where nodes connect. */
  listen: { host: string; port: number }
  /** Where clients connect. */
  publicHost: string
  /** Allow lists by cluster key. A route that several lists allow belongs to the first. */
  allowed: [key: string, AllowList][]
  /**
   * On a member: its own proxy's socket for a port, if it serves that port. The proxy gets the names that are not
   * published.
   */
  proxyEntry?(port: number): string | undefined
  /** Called when `led` may have changed. */
  changed?(): void
  log: Logger
}

/** A node of a cluster that may publish. */
interface Site {
  line: TunnelConnection<OfferResponse, Offer>
  key: string
  offered: Route[]
  isAnswerDue: boolean
  /** The last response. Absent before the first offer is answered. */
  answered?: OfferResponse['routes']
  /** It failed to take a client and has sent nothing since, so it is tried last. */
  isDoubted: boolean
}

/** The limit of unauthenticated connections. Beyond it the oldest is closed. */
const maxStrangers = 256
const maxSitesACluster = 1024
/** The timeout before the next node is tried, and the timeout for the last node. */
const [hasteMs, patienceMs] = [1000, 15_000]

/** How often ports that could not be opened are retried, and the proxy's ports are checked. */
const recheckMs = 5000

const nobodyThere =
  'HTTP/1.1 503 Service Unavailable\r\nconnection: close\r\ncontent-type: text/plain\r\n\r\nNo site answers for this name.\n'

/**
 * Runs on a public host, and forwards each client's bytes to a node that offers its route. It does not terminate TLS.
 */
export class TunnelServer {
  readonly #options: TunnelServerOptions
  readonly #keyPair = NoiseSecretStream.keyPair()
  readonly #server: Server = createServer((socket) => this.#accept(socket))
  readonly #doors = new Listeners((client, visit, first) => void this.#hand(client, visit, first))
  readonly #strangers = new Set<Site['line']>()
  readonly #sites = new Set<Site>()
  #routes = new Map<Route, Site[]>()
  readonly #reconciler = new Reconciler({
    reconcile: () => this.#arrange(),
    failed: ({ message }) =>
      this.#options.log.error('published routes were not updated; trying again', { error: message }),
    retry: { firstMs: 250, maxMs: 10_000 },
  })

  private constructor(options: TunnelServerOptions) {
    this.#options = options
  }

  /** Rejects where it cannot listen. */
  static async open(options: TunnelServerOptions): Promise<TunnelServer> {
    const entrance = new TunnelServer(options)
    await once(entrance.#server.listen(options.listen), 'listening')
    return entrance
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port
  }

  /** On a member: the proxy's ports, and where the kernel must redirect them. */
  get led(): Listeners['led'] {
    return this.#doors.led
  }

  get publishedPorts(): number[] {
    return this.#doors.ports
  }

  async close(): Promise<void> {
    this.#server.close()
    for (const line of [...this.#strangers, ...this.#sites.values().map((site) => site.line)]) line.close()
    this.#sites.clear()
    await this.#reconciler.stop()
    this.#doors.close()
  }

  #accept(socket: Socket): void {
    if (this.#strangers.size >= maxStrangers) this.#dismiss(this.#strangers.values().next().value!)
    let site: Site | undefined
    const line: Site['line'] = new TunnelConnection(socket, 'entrance', this.#keyPair, {
      opened: (key) => {
        const refusal = this.#refusalOf(key)
        line.say({ routes: [], refusal })
        // A refused node has nothing more to send.
        if (refusal) return void socket.on('data', () => line.close())
        this.#strangers.delete(line)
        site = { line, key, offered: [], isAnswerDue: false, isDoubted: false }
        this.#sites.add(site)
      },
      said: ({ routes }) => {
        const isRoute = (route: unknown) => isPort(route) || (typeof route === 'string' && isHostName(route))
        if (site === undefined || routes.length > maxRoutes) throw new Error('the offer is invalid')
        Object.assign(site, { offered: routes.filter(isRoute), isAnswerDue: true })
        this.#reconciler.wake()
      },
      heard: () => {
        if (site) site.isDoubted = false
      },
      closed: () => {
        this.#strangers.delete(line)
        if (site && this.#sites.delete(site)) this.#reconciler.wake()
      },
    })
    this.#strangers.add(line)
  }

  #dismiss(line: Site['line']): void {
    this.#strangers.delete(line)
    line.close()
  }

  #refusalOf(key: string): string | undefined {
    if (!this.#options.allowed.some(([allowed]) => allowed === key))
      return `this cluster is not allowed; start it with --allow-publish ${key}=NAMES,PORTS`
    return [...this.#sites].filter((site) => site.key === key).length < maxSitesACluster
      ? undefined
      : 'it has too many nodes of this cluster'
  }

  #isAllowed({ key }: Site, route: Route): boolean {
    return this.#options.allowed.find(([, allowance]) => allows(allowance, route))?.[0] === key
  }

  async #arrange(): Promise<number | undefined> {
    const { publicHost, listen, proxyEntry, changed } = this.#options
    this.#setRoutes()
    const offers = [...this.#sites].map((site) => ({ site, offered: site.offered, isDue: site.isAnswerDue }))
    for (const { site } of offers) site.isAnswerDue = false
    const routes = [...this.#routes.keys()]
    const forNames = routes.every(isPort) ? [] : namePorts.filter((port) => !proxyEntry || proxyEntry(port))
    const faults = await this.#doors.set([
      ...forNames.map(
        (port): Listener => ({
          port,
          isByName: true,
          at: proxyEntry ? { host: listen.host, port: 0 } : { host: publicHost, port },
        }),
      ),
      ...routes.filter(isPort).map((port): Listener => ({ port, isByName: false, at: { host: publicHost, port } })),
    ])
    changed?.()
    const faultOf = (site: Site, route: Route): string => {
      if (!this.#isAllowed(site, route)) return 'it is not allowed there; add it to --allow-publish'
      if (!isPort(route) && forNames.length === 0) return "Skein's proxy has neither port 80 nor 443 there"
      return faults.entries().find(([door]) => (door.isByName ? !isPort(route) : door.port === route))?.[1] ?? ''
    }
    for (const { site, offered, isDue } of offers) {
      const answer = offered.map((route): [Route, string] => [route, faultOf(site, route)])
      if (!isDue && Bun.deepEquals(answer, site.answered ?? [])) continue
      site.answered = answer
      site.line.say({ routes: answer })
    }
    return this.#sites.size > 0 ? recheckMs : undefined
  }

  #setRoutes(): void {
    const before = this.#routes
    this.#routes = new Map()
    for (const site of this.#sites)
      for (const route of site.offered)
        if (this.#isAllowed(site, route)) this.#routes.set(route, [...(this.#routes.get(route) ?? []), site])
    const { log } = this.#options
    for (const route of this.#routes.keys()) if (!before.has(route)) log.info(`${routeText(route)} is offered`)
    for (const route of before.keys())
      if (!this.#routes.has(route)) log.info(`${routeText(route)} is no longer offered`)
  }

  async #hand(client: Socket, visit: ClientStream, first: Buffer): Promise<void> {
    const offering = this.#routes.get(visit.name ?? visit.port) ?? []
    const entry = offering.length === 0 && visit.name !== undefined && this.#options.proxyEntry?.(visit.port)
    if (entry) {
      const proxy = connect({ path: entry, allowHalfOpen: true })
      proxy.write(Buffer.concat([proxyHeader({ ...visit, name: undefined }), first]))
      return splice(client, proxy)
    }
    const start = Math.floor(Math.random() * offering.length)
    const sites = [...offering.slice(start), ...offering.slice(0, start)].sort(
      (a, b) => Number(a.isDoubted) - Number(b.isDoubted),
    )
    for (const site of sites) {
      const tunnel = await site.line.visit(visit, site === sites.at(-1) ? patienceMs : hasteMs).catch(() => undefined)
      if (client.destroyed) return tunnel?.destroy()
      site.isDoubted = tunnel === undefined
      if (tunnel === undefined) continue
      tunnel.write(first)
      return splice(client, tunnel)
    }
    client.end(visit.port === 80 ? nobodyThere : '', () => client.destroy())
  }
}
