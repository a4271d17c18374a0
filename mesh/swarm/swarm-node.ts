import type NoiseSecretStream from '@hyperswarm/secret-stream'
import type { Address } from 'hyperdht'
import { Ipv6Aliases, isAlias } from '../udx/ipv6-aliases.ts'
import { Announcer } from './dht/announcer.ts'
import type { Dht } from './dht-choice.ts'
import { relayKeepAliveMs } from './dht-node.ts'
import { CandidateHandshake, type HomeExchange } from './direct/candidate-exchange.ts'
import { DiscoveryCache } from './discovery-cache.ts'
import { formatEndpoint, isGlobal, resolveEndpoints } from './endpoint.ts'
import { allowOnlyHosts, checkHost, clearRoutingTable, serverSocketOf } from './internals/dht-rpc.ts'
import { Ipv6Rendezvous } from './ipv6/ipv6-rendezvous.ts'
import { publicEndpoints } from './ipv6/public-endpoints.ts'
import { type OpenNode, openNode } from './open-node.ts'
import { isOwnSocket } from './own-socket.ts'
import { probe } from './reachability.ts'
import { RelayDirectory } from './relay-directory.ts'
import { hasRoute, routeSource } from './route-source.ts'
import type { SwarmOptions } from './swarm-options.ts'

const reopenPauseMs = 2000
/** Connections close and dials fail in bursts, which should cause one check. */
const afterCloseMs = 2000
const addressCheckMs = 2000
const afterFailedDialMs = 10 * 60_000

/** Everything that begins anew when the host has moved. */
interface Opened extends OpenNode {
  relays: RelayDirectory
  announcer: Announcer
  overIpv6: Ipv6Rendezvous
}

interface SwarmNodeOwner {
  /** Whose handshakes are answered, and whose traffic is relayed. */
  isAllowed(publicKey: Buffer): boolean
  hasRoom(): boolean
  accept(stream: NoiseSecretStream, opened: OpenNode): void
  /** For each peer, the `host:port` at which it says that it is. */
  peerEndpoints(): string[][]
  /** Hosts of the connections that there are. */
  remoteHosts(): string[]
  /** Peers may be found that were not before. */
  found(): void
  /** This node's outside address has changed. `newHost` is undefined if only the port has. */
  moved(newHost: string | undefined): void
  changed(): void
}

/** This node in the DHT: opened, announced, tested for being reachable, and opened anew when the host has moved. */
export class SwarmNode {
  /** In use; 0 before `start`. */
  port = 0
  dht: Dht
  isDhtPaused: boolean
  readonly #options: SwarmOptions
  readonly #owner: SwarmNodeOwner
  readonly #cache: DiscoveryCache
  /** From which address the kernel sent to these hosts when they came into use. */
  readonly #sources = new Map<string, string | undefined>()
  #topics: readonly Buffer[]
  #opened: Promise<Opened> | undefined
  #current: Opened | undefined
  /** Found out by a probe from outside. */
  #foundHost: string | undefined
  /** Nobody got through from outside, whatever was told or presumed. */
  #isRefuted = false
  #checkedAllAtMs = performance.now()
  #checkedAddressAtMs = Number.NEGATIVE_INFINITY
  #isClosed = false

  constructor(options: SwarmOptions, owner: SwarmNodeOwner) {
    this.#options = options
    this.#owner = owner
    this.#cache = options.cache ?? new DiscoveryCache()
    this.dht = options.dht
    this.isDhtPaused = options.isDhtPaused ?? false
    this.#topics = options.topics ?? []
  }

  /** Resolves once the port is had; what others see of this node is found out meanwhile. */
  async start(): Promise<void> {
    await new Promise<void>((bound, reject) => {
      this.#opened = this.#open(this.#options.port ?? 0, bound)
      this.#opened.then(
        () => bound(),
        (error: Error) => {
          reject(error)
          this.#options.log.error('UDP is unavailable', { reason: error.message })
        },
      )
    })
  }

  get opened(): Promise<Opened> {
    return this.#opened!
  }

  get current(): Opened | undefined {
    return this.#current
  }

  /** `host:port` of the other rendezvous that answer, and the IPv6 endpoints of all, this node's included. */
  get rendezvous(): { endpoints: string[]; ipv6: string[] } {
    const { relays, overIpv6, rendezvous } = this.#current ?? {}
    const own = rendezvous?.offered.hosts?.().ipv6
    const answering = relays?.answering ?? []
    return {
      endpoints: answering.map((one) => (isAlias(one.host) && overIpv6!.ipv6Of(one)) || formatEndpoint(one)),
      ipv6: [
        own && formatEndpoint({ host: own, port: this.port }),
        ...answering.map((one) => overIpv6!.ipv6Of(one)),
      ].filter((one) => one !== undefined),
    }
  }

  get activeDht(): Dht {
    return this.isDhtPaused ? 'none' : this.dht
  }

  /** Leaves the DHT or returns to it. The socket and the connections stay, because the members' links are on them. */
  pauseDht(isPaused: boolean): void {
    if (isPaused === this.isDhtPaused) return
    this.isDhtPaused = isPaused
    // Only opening tests whether the node is public behind a one-to-one NAT, and a lone node has nothing to lose by it.
    if (!isPaused && this.#owner.peerEndpoints().length === 0) this.#reopen('this node enters the DHT')
    else void this.#applyPause()
  }

  async #applyPause(): Promise<void> {
    const opened = await this.#opened?.catch(() => undefined)
    if (opened === undefined || opened.node.destroyed) return
    if (this.isDhtPaused) clearRoutingTable(opened.node)
    else await opened.node.bootstrapping?.ping()
    opened.announcer.search()
  }

  useDht(dht: Dht): void {
    this.dht = dht
    this.#reopen('the DHT changed')
  }

  setExtraTopics(extra: readonly Buffer[]): void {
    const topics = [...(this.#options.topics ?? []), ...extra]
    if (Bun.deepEquals(topics, this.#topics)) return
    this.#topics = topics
    this.#current?.announcer.setTopics(topics)
  }

  peersChanged(): void {
    if (this.#current !== undefined) this.#nameCandidates(this.#current)
  }

  networkChanged(): void {
    this.#current?.node.bootstrapping?.networkChanged()
    this.#current?.announcer.found()
    this.#current?.relays.networkChanged()
    this.#reopenWhenMoved()
  }

  /** A connection to that host has closed: a rendezvous or a router may have restarted. */
  connectionClosed(host: string): void {
    const opened = this.#current
    opened?.relays.probe(afterCloseMs, (address) => address.host === host || opened.announcer.isRelay(address))
  }

  /** A link has fallen silent. If this node's outside address has changed, no peer finds it until its homes know. */
  checkAddress(): void {
    if (performance.now() - this.#checkedAddressAtMs < addressCheckMs) return
    this.#checkedAddressAtMs = performance.now()
    this.#current?.announcer.checkAddress()
  }

  /** What this node knows of the rarely checked nodes may be outdated. */
  dialFailed(): void {
    if (performance.now() - this.#checkedAllAtMs < afterFailedDialMs) return
    this.#checkedAllAtMs = performance.now()
    this.#current?.relays.probe(afterFailedDialMs)
    this.#current?.announcer.renew()
    // The nodes in the table may have split from the rest of the DHT.
    this.#current?.node.bootstrapping?.ping()
  }

  /** A host is in use from now on. */
  noteSource(host: string): void {
    if (!this.#sources.has(host)) this.#sources.set(host, routeSource(host))
  }

  async close(): Promise<void> {
    this.#isClosed = true
    const opened = await this.#opened?.catch(() => undefined)
    if (opened !== undefined) await closeNode(opened)
  }

  async #open(port: number, whenBound?: () => void): Promise<Opened> {
    const { keyPair, host = '0.0.0.0', isBrief, isInside, ipv6, log, bootstrap } = this.#options
    const told = this.#isRefuted ? undefined : this.#options.publicHost
    const publicHost = told ?? this.#foundHost
    const known = [...bootstrap, ...this.#publicPeers()]
    const nodes = (await resolveEndpoints(known)).filter((address) => !isOwnSocket(address, port))
    const { isAllowed } = this.#owner
    this.#cache.useDht(this.dht)
    const mayPresume = !this.#isRefuted
    const bound = (bound: number) => {
      this.port = bound
      whenBound?.()
    }
    const aliases = new Ipv6Aliases()
    const activeDht = () => this.activeDht
    const open = await openNode({
      aliases,
      ipv6,
      keyPair,
      host,
      port,
      publicHost,
      isBrief,
      mayPresume,
      bootstrap: {
        get dht() {
          return activeDht()
        },
        rendezvous: nodes.filter(({ host }) => hasRoute(host)),
        remembered: () => (this.isDhtPaused ? [] : this.#cache.nodes),
      },
      isAllowed,
      isInside,
      log,
      bound,
    })
    const opened = this.#announce(open, port, aliases)
    this.#current = opened
    for (const { host } of [...nodes, ...open.node.toArray({ limit: 1 })]) this.noteSource(host)
    const { publicAddress } = opened
    if (publicAddress !== undefined) log.info('this node is public', { address: formatEndpoint(publicAddress) })
    this.#owner.changed()
    await this.#nameCandidates(opened)
    return opened
  }

  #announce(open: OpenNode, port: number, aliases: Ipv6Aliases): Opened {
    const { keyPair, candidates, log } = this.#options
    const topics = this.#topics
    const { node } = open
    const own = open.publicAddress && formatEndpoint(open.publicAddress)
    let isTested = false
    // Each search in a small DHT waits for all bootstrap nodes: for seconds where one is off (dht-rpc).
    const searchFrom = () => {
      node.bootstrapNodes = relays.usable
    }
    const { isInside: isBlocked = () => false } = this.#options
    const overIpv6 = new Ipv6Rendezvous({
      plugin: open.plugin,
      aliases,
      isBlocked,
      located: () => relays.setCandidates(),
    })
    const isStranger = (host: string): boolean => isGlobal(host) && !relays.answering.some((one) => one.host === host)
    allowOnlyHosts(node, (host) => overIpv6.canReach(host) && !(this.isDhtPaused && isStranger(host)))
    const relays: RelayDirectory = new RelayDirectory(overIpv6, log, {
      resolve: (endpoint) => overIpv6.resolve(endpoint),
      hasIpv6: (address) => overIpv6.ipv6Of(address) !== undefined,
      isOwn: (address) => isOwnSocket(address, port) || formatEndpoint(address) === own,
      isIsolated: () => node.firewalled && announcer.relays.length === 0,
      found: (address) => {
        node.addNode(address)
        searchFrom()
        announcer.found(address)
        this.#owner.found()
        this.#owner.changed()
        if (isTested || aliases.ipv6Of(address.host) !== undefined) return
        isTested = true
        this.#test(opened)
      },
      seenAt: (address, seen) => announcer.seenAt(address, seen),
      missed: (address) => {
        searchFrom()
        checkHost(node, address.host)
        announcer.lost(address)
      },
      gone: () => {
        searchFrom()
        announcer.update()
        this.#owner.changed()
      },
    })
    node.relayAddress = (publicKey) => relays.addressOf(publicKey)
    node.rendezvousRttMs = () => relays.rttMs
    const homes: HomeExchange = {
      canReach: (host) => overIpv6.canReach(host),
      ownHomes: () => announcer.relayAddresses,
      homesReceived: (key, addresses, isInitiator) => {
        const isPeer = isInitiator || (this.#owner.isAllowed(key) && !this.#options.guests?.isAllowed(key))
        if (isPeer) this.#cache.set('homes', key.toString('hex'), addresses)
      },
    }
    node.homesOf = (key) => (this.isDhtPaused ? [] : this.#cache.get('homes', key.toString('hex')))
    node.createHandshake = candidates && ((keys, key) => new CandidateHandshake(candidates, keys, key, homes))
    node.bootstrapping!.recovered = () => announcer.found()
    const searched = (closest: Address[], isBack: boolean) => {
      this.#cache.nodesFound(closest.filter(({ host }) => !relays.answering.some((one) => one.host === host)))
      if (isBack) this.#owner.found()
    }
    const moved = (host: string | undefined) => this.#owner.moved(host && isAlias(host) ? undefined : host)
    const announcer: Announcer = new Announcer(node, { keyPair, topics, rendezvous: relays, moved, searched })
    // Whoever dials chooses the relay, or none.
    const firewall = (publicKey: Buffer) => !this.#owner.hasRoom() || !this.#owner.isAllowed(publicKey)
    const { createHandshake } = node
    const server = node.createServer({ firewall, createHandshake, relayKeepAlive: relayKeepAliveMs }, (stream) =>
      this.#owner.accept(stream, open),
    )
    announcer.listen(server).catch((error: Error) => {
      if (!node.destroyed) log.warn('this node was not announced', { reason: error.message })
    })
    const opened = { ...open, relays, announcer, overIpv6 }
    return opened
  }

  /** Public hosts that may be rendezvous: configured ones first. */
  async #nameCandidates({ relays }: Opened): Promise<void> {
    await relays.setCandidates([...this.#options.bootstrap, ...this.#publicPeers()])
  }

  #publicPeers(): string[] {
    return this.#owner.peerEndpoints().flatMap(publicEndpoints)
  }

  /** Now that somebody is there who can tell: is this node what it was taken for? */
  async #test(opened: Opened): Promise<void> {
    const { node, plugin, relays, publicAddress, rendezvous } = opened
    const { log, isBrief } = this.#options
    if (isBrief) return
    const { port } = serverSocketOf(node).address()
    const foundHost = await probe(serverSocketOf(node), plugin, relays.answering)
    if (this.#current !== opened || node.destroyed) return
    if (publicAddress === undefined) {
      if (foundHost === undefined || !isGlobal(foundHost)) return
      this.#foundHost = foundHost
      this.#reopen('this node is reachable from outside and becomes a rendezvous')
      return
    }
    if (foundHost === undefined) {
      const advice = `allow inbound UDP ${port} to ${port + 3} so that this node can be a rendezvous`
      log.warn(`UDP port ${port} is not reachable from outside: ${advice}`)
      this.#isRefuted = true
      this.#foundHost = undefined
      this.#reopen('this node is not public')
      return
    }
    if (rendezvous === undefined || (await probe(rendezvous.socket, plugin, relays.answering)) !== undefined) return
    if (node.destroyed) return
    plugin.offered = undefined
    log.warn(
      `UDP ports ${port + 1} to ${port + 3} are not reachable from outside: allow them in the firewall so that this node can relay`,
    )
  }

  /** When the kernel sends from another address than before, the NAT mappings and the connections are worth nothing. */
  #reopenWhenMoved(): void {
    const answering = this.#current?.relays.answering.map(({ host }) => host) ?? []
    const hosts = new Set([...this.#owner.remoteHosts(), ...answering])
    for (const host of this.#sources.keys()) if (!hosts.has(host)) this.#sources.delete(host)
    let hasMoved = false
    for (const [host, before] of this.#sources) {
      const now = routeSource(host)
      if (now !== undefined && now !== before) hasMoved = true
    }
    if (!hasMoved || this.#isClosed) return
    this.#foundHost = undefined
    this.#isRefuted = false
    this.#reopen('the network changed')
  }

  #reopen(reason: string): void {
    if (this.#isClosed) return
    this.#options.log.info(`${reason}; reopening UDP connections`)
    this.#sources.clear()
    const before = this.#opened!
    this.#opened = before
      .catch(() => undefined)
      .then(async (opened) => {
        if (opened !== undefined) await closeNode(opened)
        return this.#openPatiently()
      })
    // Who waits for it is told; so is the log.
    this.#opened.catch(() => {})
  }

  /** A port or an address that is not to be had just now may be back. */
  async #openPatiently(): Promise<Opened> {
    for (;;) {
      try {
        return await this.#open(this.port)
      } catch (error) {
        if (this.#isClosed) throw error
        this.#options.log.error('UDP is unavailable', { reason: (error as Error).message })
      }
      await Bun.sleep(reopenPauseMs)
    }
  }
}

async function closeNode({ node, relays, rendezvous }: Opened): Promise<void> {
  relays.close()
  await Promise.all([node.destroy({ force: true }), rendezvous?.close()])
}
