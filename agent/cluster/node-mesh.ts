import { keyPair } from 'hypercore-crypto'
import { type Clock, systemClock } from '../../mesh/clock/clock.ts'
import type { MemberDiscovery } from '../../mesh/identity/member.ts'
import type { NodeDirectory } from '../../mesh/identity/membership.ts'
import type { NodeKey } from '../../mesh/identity/node-key.ts'
import { RemovedNodes } from '../../mesh/identity/removal/removed-nodes.ts'
import type { JoinService } from '../../mesh/identity/serve-joins.ts'
import type { Links, PeerAddresses, PeerKey } from '../../mesh/link/links.ts'
import { openLinks } from '../../mesh/link/open-links.ts'
import { PeerRelayTransport } from '../../mesh/link/relay/peer-relay.ts'
import { type IsOverlayAddress, underlayOnly } from '../../mesh/link/underlay-addresses.ts'
import type { Logger } from '../../mesh/logger/logger.ts'
import { watchAddresses } from '../../mesh/swarm/address-watch.ts'
import { DhtSelector } from '../../mesh/swarm/dht-selector.ts'
import { DirectTransport } from '../../mesh/swarm/direct/direct-transport.ts'
import { DiscoveryCache } from '../../mesh/swarm/discovery-cache.ts'
import { hostOf, isGlobal, parseEndpoint } from '../../mesh/swarm/endpoint.ts'
import { joinTopic } from '../../mesh/swarm/join-dialler.ts'
import { Multicast } from '../../mesh/swarm/lan/multicast.ts'
import { readRouterId } from '../../mesh/swarm/lan/router-id.ts'
import { SwarmTransport } from '../../mesh/swarm/swarm-transport.ts'
import { type ListedTunnels, openTunnels } from '../../mesh/tunnel/open-tunnels.ts'
import { WebSocketTransport } from '../../mesh/websocket/websocket-transport.ts'
import type { DataDirectory } from '../framework/data-directory.ts'
import { hasIpv6 } from '../network/address/cluster-ranges.ts'
import { isPodLink } from '../network/netlink/device-names.ts'
import type { NodeAssignment } from './assignment/node-assignment.ts'
import type { MemberOptions, MeshOptions } from './flags.ts'
import { type KnownPeers, mergedAddresses, readJoinedDht, readKnownPeers } from './known-peers.ts'
import { LeadershipFeed } from './leadership-feed.ts'
import { MeshAddresses } from './mesh-addresses.ts'
import { hostAddresses, staysOnLoopback, withListenFamilies } from './own-addresses.ts'

export interface TransportSources {
  options: MemberOptions
  directory: DataDirectory
  assignment: NodeAssignment
  nodeKey: NodeKey
  log: Logger
  /** See `DiskGuard`. Absent while the mesh only probes other nodes. */
  diskGuard?: { serve(opened: Pick<Transports, 'links' | 'remembered'>): void }
}

const aliveForMs = 20_000
/** The socket for a mapped port follows the three ports of a rendezvous. */
const directPortOffset = 4

type Peers = ReadonlyMap<PeerKey, PeerAddresses>

/** This node's connections to the other nodes: what full peers and edge nodes have in common. */
export abstract class NodeMesh {
  /** Cluster time. */
  abstract readonly clock: Clock
  /** How far the machine's clock is ahead of cluster time. Undefined until they have been compared. */
  abstract readonly skewMs: number | undefined
  abstract readonly featureLevel: number
  abstract readonly membership: NodeDirectory | undefined
  /** With the address on which the node really listens, and the DHT of its join token unless `--dht` is given. */
  readonly meshOptions: MeshOptions
  readonly links: Links
  readonly tunnels: ListedTunnels
  readonly leadership = new LeadershipFeed()
  readonly swarm: SwarmTransport
  readonly direct: DirectTransport
  readonly removedNodes: RemovedNodes
  /** Recognizes overlay addresses, which are never dialled or announced. */
  readonly isInside: IsOverlayAddress
  /** The peers that were stored on disk when the node started. */
  readonly remembered: KnownPeers
  /** Serves nodes whose disk is locked. Only a full peer accepts guests. */
  lockedGuests: GuestService | undefined
  readonly #multicast: Multicast
  readonly #unwatch: () => void
  readonly #watchers = new Set<() => void>()
  readonly #dht: DhtSelector
  readonly #cache: DiscoveryCache
  readonly #sources: TransportSources
  #lastRendezvous: string[]
  /** The last one known, because the kernel forgets a router that does not respond. */
  #router: string | undefined
  #peers: Peers = new Map()
  #edges: Peers = new Map()
  #aliveMs = Number.NEGATIVE_INFINITY
  #isClosed = false

  /** @param clusterKey the public key by which the cluster's nodes recognize each other on a local network */
  protected constructor(sources: TransportSources, opened: Transports, clusterKey: Buffer) {
    const { log } = sources
    const { links, swarm, webSocket, isInside, remembered } = opened
    this.isInside = isInside
    this.meshOptions = opened.meshOptions
    this.links = links
    this.swarm = swarm
    this.direct = opened.direct
    this.removedNodes = opened.removedNodes
    this.remembered = remembered
    this.#dht = opened.dht
    this.#cache = opened.cache
    this.#sources = sources
    this.#lastRendezvous = remembered.rendezvous.slice(0, 1)
    this.tunnels = openTunnels(links, log.child('mesh'), (key) => this.nameOf(key))
    this.#multicast = new Multicast({
      secret: clusterKey,
      usesIpv6: hasIpv6(sources.assignment) && this.meshOptions.listen.host === '::',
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
      (name, address) => !isPodLink(name) && !isInside(address),
    )
  }

  /** Reports that this node's worker runs. To be called every ten seconds or less. */
  live(): void {
    this.#aliveMs = this.clock.monotonicMs()
  }

  get isAlive(): boolean {
    return this.clock.monotonicMs() - this.#aliveMs < aliveForMs
  }

  protected async startDiscovery(): Promise<void> {
    if (!staysOnLoopback(this.meshOptions)) await this.#multicast.start()
  }

  /** A member's name. Undefined until the store is open. */
  nameOf(key: PeerKey): string | undefined {
    return this.membership?.node(key)?.name
  }

  /** The nodes with this cluster's key on the local network, whether they are members or not. */
  get neighbours(): Peers {
    return this.#multicast.peers
  }

  /** For the host's firewall, which drops the neighbours' first answers until the pod network has opened it. */
  get lanDiscovery(): Pick<Multicast, 'groups' | 'ask'> {
    return this.#multicast
  }

  /** How others find this node. */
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
      site: this.#sources.options.site,
      router: this.#router,
    }
  }

  /** Calls when `finding` or the host's addresses have changed, until the returned function is called. */
  onChange(changed: () => void): () => void {
    this.#watchers.add(changed)
    return () => this.#watchers.delete(changed)
  }

  /** Sets the other full peers and their announced addresses. Addresses discovered by multicast are dialled too. */
  setPeers(peers: Peers): void {
    this.#peers = peers
    this.#apply()
    this.#reviewDht()
  }

  /** Sets the other edge nodes and their announced addresses. */
  setEdges(edges: Peers): void {
    this.#edges = edges
    this.#apply()
  }

  /** `finish` may still use the links. */
  async stop(finish?: () => Promise<void>): Promise<void> {
    this.#isClosed = true
    this.#unwatch()
    this.#dht.stop()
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
    this.#changed()
  }

  #networkChanged(): void {
    this.#multicast.networkChanged()
    this.links.networkChanged()
    this.#changed()
  }

  #reviewDht(): void {
    if (this.#isClosed) return
    const { remembered, swarm, isInside } = this
    const { options, log } = this.#sources
    // A store that has not caught up yet knows no peers.
    const peers = this.#peers.size > 0 ? this.#peers : remembered.peers
    const known = [...options.mesh.rendezvous, ...remembered.rendezvous, ...publicEndpoints(peers, isInside)]
    known.push(...this.#lastRendezvous)
    this.#dht.update({ hostAddresses: hostAddresses(isInside), known, answering: swarm.rendezvous }, () => {
      // Otherwise the next start would take this node's former address for a rendezvous.
      if (this.#dht.choice.dht === 'public')
        remembered.rendezvous = remembered.rendezvous.filter((endpoint) => !this.#dht.isOwn(endpoint))
      log.child('mesh').info(this.#dht.choice.line)
      swarm.useDht(this.#dht.choice.dht)
      this.#changed()
    })
  }

  #changed(): void {
    this.#reviewDht()
    for (const changed of this.#watchers) changed()
  }
}

export interface Transports {
  meshOptions: MeshOptions
  remembered: KnownPeers
  links: Links
  swarm: SwarmTransport
  direct: DirectTransport
  webSocket: WebSocketTransport
  isInside: IsOverlayAddress
  dht: DhtSelector
  cache: DiscoveryCache
  removedNodes: RemovedNodes
}

/** Admits nodes that join. */
interface Guests {
  keyPair: ReturnType<typeof keyPair>
  isAllowed(key: Buffer): boolean
  accept(stream: Parameters<JoinService['accept']>[0], from: string, path?: { readonly host?: string }): void
}

/** Serves connections of keys that are neither members nor join tokens. */
export interface GuestService {
  isAllowed(key: Buffer): boolean
  /** `host` returns the guest's present address, or undefined while the connection is relayed. */
  accept(stream: Parameters<JoinService['accept']>[0], host: () => string | undefined): void
}

/** Rejects if a transport cannot listen. No link is established before `setPeers`. */
export async function openTransports(sources: TransportSources, guests?: Guests): Promise<Transports> {
  const remembered = await readKnownPeers(sources.directory.peers)
  const { nodeKey, options, assignment } = sources
  const { has: isInside } = new MeshAddresses(assignment)
  const asked = options.mesh.dht ?? (await readJoinedDht(sources.directory.joinedDht, sources.log))
  const meshOptions = withListenFamilies({ ...options.mesh, dht: asked })
  const { listen, rendezvous, advertise } = meshOptions
  const log = sources.log.child('mesh')
  const keys = keyPair(Buffer.from(nodeKey.seed, 'hex'))
  const webSocket = new WebSocketTransport({
    keyPair: keys,
    listen,
    isInside,
    log,
    guests,
  })
  const bootstrap = [...new Set([...rendezvous, ...remembered.rendezvous])]
  const dht = new DhtSelector(
    { asked, isAdvertised: advertise.length > 0 },
    { hostAddresses: hostAddresses(isInside), known: [...bootstrap, ...publicEndpoints(remembered.peers, isInside)] },
  )
  log.info(dht.choice.line)
  const isIpv6 = listen.host.includes(':')
  const cache = await DiscoveryCache.open(sources.directory.discovery, log)
  const direct = new DirectTransport({
    keyPair: keys,
    cache,
    ipv6: isIpv6 ? listen : staysOnLoopback(meshOptions) ? { host: '::1', port: 0 } : undefined,
    ipv4: { host: isIpv6 ? '0.0.0.0' : listen.host, port: listen.port && listen.port + directPortOffset },
    hostAddresses: () => (listen.host === '::' ? hostAddresses(isInside) : [listen.host]),
    guests,
    isInside,
    log,
  })
  const swarm = new SwarmTransport({
    keyPair: keys,
    candidates: direct,
    ipv6: direct.sharedIpv6,
    cache,
    topics: guests && [joinTopic(guests.keyPair.publicKey.toString('hex'))],
    host: isIpv6 ? undefined : listen.host,
    port: listen.port,
    publicHost: publicHost(options.mesh),
    bootstrap,
    dht: dht.choice.dht,
    guests,
    isInside,
    log,
  })
  const relay = new PeerRelayTransport({ keyPair: keys, log })
  const self = keys.publicKey.toString('hex')
  const removedNodes = new RemovedNodes(self, systemClock)
  const links = await openLinks({
    self,
    notices: removedNodes,
    transports: [webSocket, direct, swarm, relay],
    isInside,
    log,
    clock: systemClock,
    random: Math.random,
  })
  sources.diskGuard?.serve({ links, remembered })
  relay.serveOn(links)
  return { links, swarm, direct, webSocket, isInside, dht, cache, remembered, meshOptions, removedNodes }
}

/** The advertised public host with the listening port. Peers learn a DHT node's port from its packets. */
function publicHost({ advertise, listen }: MeshOptions): string | undefined {
  return advertise.map((text) => parseEndpoint(text)).find(({ host, port }) => port === listen.port && isGlobal(host))
    ?.host
}

function publicEndpoints(peers: Peers, isInside: IsOverlayAddress): string[] {
  const endpoints = [...peers.values()].flatMap((told) => underlayOnly(told, isInside).udp)
  return endpoints.filter((endpoint) => isGlobal(hostOf(endpoint)))
}
