import { type Clock, systemClock } from '../clock/clock.ts'
import type { MemberDiscovery } from '../identity/member.ts'
import type { NodeDirectory } from '../identity/membership.ts'
import type { RemovedNodes } from '../identity/removal/removed-nodes.ts'
import { anyRole, type Links, type PeerAddresses, type PeerKey } from '../link/links.ts'
import type { IsOverlayAddress } from '../link/underlay-addresses.ts'
import type { Logger } from '../logger/logger.ts'
import { watchAddresses } from '../swarm/address-watch.ts'
import type { DhtSelector } from '../swarm/dht-selector.ts'
import type { DirectTransport } from '../swarm/direct/direct-transport.ts'
import type { DiscoveryCache } from '../swarm/discovery-cache.ts'
import { formatEndpoint } from '../swarm/endpoint.ts'
import { Multicast } from '../swarm/lan/multicast.ts'
import { readRouterId } from '../swarm/lan/router-id.ts'
import type { SwarmTransport } from '../swarm/swarm-transport.ts'
import { type ListedTunnels, openTunnels } from '../tunnel/open-tunnels.ts'
import { type NetworkSettings, reachableAt, staysOnLoopback } from './addresses.ts'
import type { Observation } from './exposure.ts'
import type { ExposureWatch } from './exposure-watch.ts'
import type { Guests } from './guests.ts'
import { type KnownPeers, mergedAddresses } from './known-peers.ts'
import type { LeadershipFeed } from './leadership-feed.ts'
import { addressesOf, type Host, publicEndpoints, type Transports } from './transports.ts'

const aliveForMs = 20_000

type Peers = ReadonlyMap<PeerKey, PeerAddresses>

export type NodeLookup = Pick<NodeDirectory, 'members' | 'nodes' | 'node' | 'nodeNamed'>

/** This node's connections to the other nodes: what full peers and edge nodes have in common. */
export abstract class NodeMesh {
  /** Cluster time. */
  abstract readonly clock: Clock
  /** How far the machine's clock is ahead of cluster time. Undefined until they have been compared. */
  abstract readonly skewMs: number | undefined
  abstract readonly featureLevel: number
  /** For protocols that are served before the replica opens. It has no nodes until then. */
  abstract readonly roster: NodeLookup
  abstract readonly leadership: LeadershipFeed
  /** With the address on which the node really listens, and the DHT of its join token unless `--dht` is given. */
  readonly meshOptions: NetworkSettings
  readonly links: Links
  readonly tunnels: ListedTunnels
  readonly guests: Guests
  /** Whether this node must be reachable from other networks. */
  readonly exposure: ExposureWatch
  readonly swarm: SwarmTransport
  readonly direct: DirectTransport
  readonly removedNodes: RemovedNodes
  /** Recognizes overlay addresses, which are never dialled or announced. */
  readonly isInside: IsOverlayAddress
  /** The peers that were stored on disk when the node started. */
  readonly remembered: KnownPeers
  protected readonly log: Logger
  readonly #multicast: Multicast
  readonly #unwatch: () => void
  readonly #watchers = new Set<() => void>()
  readonly #dht: DhtSelector
  readonly #cache: DiscoveryCache
  readonly #host: Host
  #lastRendezvous: string[]
  /** The last one known, because the kernel forgets a router that does not respond. */
  #router: string | undefined
  #peers: Peers = new Map()
  #edges: Peers = new Map()
  #aliveMs = Number.NEGATIVE_INFINITY
  #isClosed = false

  /** @param clusterKey the public key by which the cluster's nodes recognize each other on a local network */
  protected constructor(opened: Transports, clusterKey: Buffer) {
    const { links, swarm, webSocket, remembered, host, log } = opened
    const { isInside } = host
    this.isInside = isInside
    this.meshOptions = opened.meshOptions
    this.links = links
    this.swarm = swarm
    this.direct = opened.direct
    this.removedNodes = opened.removedNodes
    this.remembered = remembered
    this.#dht = opened.dht
    this.#cache = opened.cache
    this.guests = opened.guests
    this.exposure = opened.exposure
    this.log = log
    this.#host = host
    this.#lastRendezvous = remembered.rendezvous.slice(0, 1)
    this.tunnels = openTunnels(links, log.child('mesh'), (key) => this.nameOf(key))
    this.#multicast = new Multicast({
      secret: clusterKey,
      usesIpv6: host.usesIpv6 && this.meshOptions.listen.host === '::',
      self: () => ({ peer: links.self, udpPort: swarm.port, webSocketPort: webSocket.port ?? 0 }),
      isInside,
      notices: this.removedNodes,
      clock: systemClock,
      log: log.child('mesh'),
      changed: () => this.#met(),
    })
    swarm.onChange(() => this.#changed())
    this.direct.onChange(() => this.#changed())
    // After a boot or a move, the router is known only once a link has gone through it.
    links.onChange(() => {
      if ((readRouterId() ?? this.#router) !== this.#router) this.#changed()
    })
    this.#unwatch = watchAddresses(
      () => this.#networkChanged(),
      (name, address) => !host.isInternalDevice(name) && !isInside(address),
    )
  }

  /** Reports that this node's worker runs. To be called every ten seconds or less. */
  live(): void {
    this.#aliveMs = this.clock.monotonicMs()
  }

  get isAlive(): boolean {
    return this.clock.monotonicMs() - this.#aliveMs < aliveForMs
  }

  /** Announces this node on the local network. */
  async startDiscovery(): Promise<void> {
    this.exposure.start({ observe: () => this.#observeMembers(), changed: () => this.#changed() })
    if (!staysOnLoopback(this.meshOptions)) await this.#multicast.start()
  }

  /** A member's name. Undefined until the store is open. */
  nameOf(key: PeerKey): string | undefined {
    return this.roster.node(key)?.name
  }

  /** The nodes with this cluster's key on the local network, whether they are members or not. */
  get neighbours(): Peers {
    return this.#multicast.peers
  }

  /** For the host's firewall, which drops the neighbours' first answers until the pod network has opened it. */
  get lanDiscovery(): Pick<Multicast, 'groups' | 'ask'> {
    return this.#multicast
  }

  /** Where this node may be dialled. */
  get addresses(): PeerAddresses {
    const mapped = this.direct.mapped && formatEndpoint(this.direct.mapped)
    return { ...reachableAt(this.meshOptions, addressesOf(this.#host)), mapped }
  }

  /** The rendezvous servers of the settings, and those that respond. */
  get rendezvous(): string[] {
    return [...new Set([...this.meshOptions.rendezvous, ...this.swarm.rendezvous])]
  }

  /** How others find this node. A paused DHT counts, because the node returns to it when others need it. */
  get finding(): MemberDiscovery {
    const { publicAddress, rendezvous } = this.swarm
    const { announced } = this.swarm.network
    const { dht } = this.#dht.choice
    this.#router = readRouterId() ?? this.#router
    if (rendezvous.length > 0) this.#lastRendezvous = rendezvous
    return {
      rendezvous: [...rendezvous].sort(),
      lostRendezvous: rendezvous.length === 0 ? this.#lastRendezvous : undefined,
      publicAddress,
      listens: publicAddress !== undefined || this.#dht.isPublic,
      neighbours: [...this.#multicast.peers.keys()].sort(),
      usesPublicDht: dht === 'public',
      dhtHosts: typeof dht === 'object' ? dht.hosts : undefined,
      usesPrivateDht: typeof this.#dht.choice.dht === 'object' || undefined,
      ...announced,
      hasIpv6: (announced.hasIpv6 && this.meshOptions.listen.host.includes(':')) || undefined,
      isMapped: this.direct.mapped !== undefined || undefined,
      isQuiet: true,
      site: this.#host.site,
      router: this.#router,
    }
  }

  /** Calls when `finding`, `exposure` or the host's addresses have changed, until the returned function is called. */
  onChange(changed: () => void): () => void {
    this.#watchers.add(changed)
    return () => this.#watchers.delete(changed)
  }

  /** Sets the other full peers and their announced addresses. Addresses discovered by multicast are dialled too. */
  setPeers(peers: Peers): void {
    this.#peers = peers
    this.#apply()
    this.exposure.review()
    this.#reviewDht()
  }

  /** Sets the other edge nodes and their announced addresses. */
  setEdges(edges: Peers): void {
    this.#edges = edges
    this.#apply()
    this.exposure.review()
  }

  /** `finish` may still use the links. */
  async stop(finish?: () => Promise<void>): Promise<void> {
    this.#isClosed = true
    this.#unwatch()
    this.#dht.stop()
    this.exposure.stop()
    this.#multicast.close()
    await finish?.()
    await this.links.close()
    await this.#cache.close()
  }

  #apply(): void {
    if (this.#isClosed) return
    const met = this.#multicast.peers
    const all = new Map(
      [...this.#peers, ...this.#edges].map(([key, known]) => [key, mergedAddresses(known, met.get(key))]),
    )
    this.links.setPeers(all, new Set(this.#edges.keys()))
  }

  #met(): void {
    this.#apply()
    this.exposure.review()
    this.#changed()
  }

  #networkChanged(): void {
    this.#multicast.networkChanged()
    this.links.networkChanged()
    this.#changed()
  }

  #observeMembers(): Omit<Observation, 'guests'> {
    const { links, roster, remembered } = this
    // A store that has not caught up yet knows no nodes.
    const nodes = roster.nodes.length > 0 ? roster.nodes.map(({ key }) => key) : [...remembered.peers.keys()]
    // Some switches drop multicast. An idle link does not show where its peer is now.
    const linked = links
      .status(anyRole)
      .filter(({ state, isLocal, isIdle }) => state === 'connected' && isLocal && !isIdle)
    return {
      members: nodes.filter((key) => key !== links.self),
      local: new Set([...this.#multicast.peers.keys(), ...linked.map(({ peer }) => peer)]),
      router: readRouterId(),
    }
  }

  #reviewPause(): void {
    const isPaused = this.#dht.isByDefault && !this.exposure.needsDht
    if (isPaused === this.swarm.isDhtPaused) return
    const log = this.log.child('mesh')
    if (isPaused) log.info('this node leaves the public DHT, because nobody needs to find it from another network')
    else if (this.#dht.isByDefault) log.info('this node enters the public DHT', { for: this.exposure.reasons.join() })
    this.swarm.pauseDht(isPaused)
  }

  #reviewDht(): void {
    if (this.#isClosed) return
    const { remembered, swarm, isInside } = this
    // A store that has not caught up yet knows no peers.
    const peers = this.#peers.size > 0 ? this.#peers : remembered.peers
    const known = [...this.meshOptions.rendezvous, ...remembered.rendezvous, ...publicEndpoints(peers, isInside)]
    known.push(...this.#lastRendezvous)
    this.#reviewPause()
    const hasToken = this.exposure.reasons.includes('token')
    this.#dht.update({ hostAddresses: addressesOf(this.#host), known, answering: swarm.rendezvous, hasToken }, () => {
      // Otherwise the next start would take this node's former address for a rendezvous.
      if (this.#dht.choice.dht === 'public')
        remembered.rendezvous = remembered.rendezvous.filter((endpoint) => !this.#dht.isOwn(endpoint))
      this.log.child('mesh').info(this.#dht.choice.line)
      swarm.useDht(this.#dht.choice.dht)
      this.#changed()
    })
  }

  #changed(): void {
    this.#reviewDht()
    for (const changed of this.#watchers) changed()
  }
}
