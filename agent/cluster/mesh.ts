import { createHash } from 'node:crypto'
import { dirname } from 'node:path'
import { keyPair } from 'hypercore-crypto'
import { systemClock } from '../../mesh/clock/clock.ts'
import { Consensus } from '../../mesh/consensus/consensus.ts'
import { clusterKeyPair } from '../../mesh/identity/cluster-key.ts'
import type { Keyring } from '../../mesh/identity/keyring.ts'
import type { MemberDiscovery } from '../../mesh/identity/member.ts'
import type { Membership } from '../../mesh/identity/membership.ts'
import type { NodeKey } from '../../mesh/identity/node-key.ts'
import { createPrivateDirectory } from '../../mesh/identity/private-file.ts'
import type { JoinService } from '../../mesh/identity/serve-joins.ts'
import type { Links, PeerAddresses, PeerKey } from '../../mesh/link/links.ts'
import { openLinks } from '../../mesh/link/open-links.ts'
import { PeerRelayTransport } from '../../mesh/link/relay/peer-relay.ts'
import { type IsOverlayAddress, underlayOnly } from '../../mesh/link/underlay-addresses.ts'
import type { Logger } from '../../mesh/logger/logger.ts'
import { ChecksumExchange } from '../../mesh/store/replicated/checksum-exchange.ts'
import { LocalState } from '../../mesh/store/replicated/local-state.ts'
import { watchAddresses } from '../../mesh/swarm/address-watch.ts'
import { DhtSelector } from '../../mesh/swarm/dht-selector.ts'
import { hostOf, isGlobal, parseEndpoint } from '../../mesh/swarm/endpoint.ts'
import { Ipv6Transport } from '../../mesh/swarm/ipv6-transport.ts'
import { joinTopic } from '../../mesh/swarm/join-dialler.ts'
import { Multicast } from '../../mesh/swarm/lan/multicast.ts'
import { readRouterId } from '../../mesh/swarm/lan/router-id.ts'
import { SwarmTransport } from '../../mesh/swarm/swarm-transport.ts'
import { openTunnels } from '../../mesh/tunnel/open-tunnels.ts'
import type { Tunnels } from '../../mesh/tunnel/tunnels.ts'
import { WebSocketTransport } from '../../mesh/websocket/websocket-transport.ts'
import type { DataDirectory } from '../framework/data-directory.ts'
import { isPodLink } from '../network/netlink/device-names.ts'
import type { MemberOptions, MeshOptions } from './flags.ts'
import type { ClusterIdentity } from './join-or-create.ts'
import { type KnownPeers, mergedAddresses, readKnownPeers } from './known-peers.ts'
import { LeadershipFeed } from './leadership-feed.ts'
import { MeshAddresses } from './mesh-addresses.ts'
import { hostAddresses } from './own-addresses.ts'
import { holdsSecret, isNodeHeartbeat, isRenewal } from './write-kinds.ts'

export interface MeshSources extends ClusterIdentity {
  options: MemberOptions
  directory: DataDirectory
  nodeKey: NodeKey
  log: Logger
}

type Peers = ReadonlyMap<PeerKey, PeerAddresses>

/** This node's connections to the other nodes. It is opened before the log and the store. */
export class Mesh {
  readonly links: Links
  readonly tunnels: Tunnels
  /** Sends snapshots of this node's state to other nodes, and receives theirs. */
  readonly state: LocalState
  /** Compares this node's state with that of others, each minute. */
  readonly checksums: ChecksumExchange
  readonly consensus: Consensus
  readonly leadership = new LeadershipFeed()
  readonly swarm: SwarmTransport
  /** The members, and the service that admits joining nodes. Both are set once the store is open. */
  membership: Membership | undefined
  joins: JoinService | undefined
  /** Recognizes overlay addresses, which are never dialled or announced. */
  readonly isInside: IsOverlayAddress
  /** The peers that were stored on disk when the node started. */
  readonly remembered: KnownPeers
  readonly #multicast: Multicast
  readonly #unwatch: () => void
  readonly #watchers = new Set<() => void>()
  readonly #dht: DhtSelector
  readonly #sources: MeshSources
  #lastRendezvous: string[]
  /** The last one known, because the kernel forgets a router that does not respond. */
  #router: string | undefined
  #peers: Peers = new Map()
  #isClosed = false

  private constructor(sources: MeshSources, opened: Opened, remembered: KnownPeers, failed: (error: Error) => void) {
    const { directory, nodeKey, keyring, log } = sources
    const { links, swarm, webSocket, isInside } = opened
    this.isInside = isInside
    this.links = links
    this.swarm = swarm
    this.remembered = remembered
    this.#dht = opened.dht
    this.#sources = sources
    this.#lastRendezvous = remembered.rendezvous.slice(0, 1)
    this.tunnels = openTunnels(links, log.child('mesh'))
    this.state = new LocalState(directory.view, log.child('store'))
    this.checksums = new ChecksumExchange({
      links,
      generation: keyring.operations.generation,
      leader: () => this.consensus.status.leader,
      logger: log.child('store'),
      differs: (reason) => this.state.store?.stop(reason),
    })
    this.consensus = new Consensus({
      state: this.state,
      ...logIdentity(nodeKey, keyring),
      directory: directory.operationsLog,
      links,
      tunnels: this.tunnels,
      clock: systemClock,
      logger: log.child('store'),
      mayWait: isNodeHeartbeat,
      mayDelay: isRenewal,
      isSecret: holdsSecret,
      leadershipChanged: (changed) => this.leadership.change(changed),
      failed,
    })
    this.#multicast = new Multicast({
      secret: clusterKeyPair(keyring).publicKey,
      self: () => ({ peer: links.self, udpPort: swarm.port, webSocketPort: webSocket.port ?? 0 }),
      isInside,
      clock: systemClock,
      log: log.child('mesh'),
      changed: () => this.#met(),
    })
    swarm.onChange(() => this.#changed())
    // After a boot or a move, the router is known only once a link has gone through it.
    links.onChange(() => {
      if ((readRouterId() ?? this.#router) !== this.#router) this.#changed()
    })
    this.#unwatch = watchAddresses(
      () => this.#networkChanged(),
      (name, address) => !isPodLink(name) && !isInside(address),
    )
  }

  /**
   * Opens every transport. No link is established before `setPeers`. Rejects if a transport cannot listen. `failed` is
   * called when the log has stopped and needs a restart of the node.
   */
  static async open(sources: MeshSources, failed: (error: Error) => void): Promise<Mesh> {
    const remembered = await readKnownPeers(sources.directory.peers)
    await createPrivateDirectory(dirname(sources.directory.view))
    let mesh: Mesh | undefined
    const opened = await openTransports(sources, remembered, {
      isAllowed: (key) => mesh?.joins?.isKnownToken(key.toString('hex')) ?? false,
      accept: (stream) => mesh?.joins?.accept(stream),
    })
    mesh = new Mesh(sources, opened, remembered, failed)
    await mesh.#multicast.start()
    return mesh
  }

  /** A member's name. Undefined until the store is open. */
  nameOf(key: PeerKey): string | undefined {
    return this.membership?.member(key)?.name
  }

  /** How others find this node. */
  get finding(): MemberDiscovery {
    const { publicAddress, rendezvous } = this.swarm
    this.#router = readRouterId() ?? this.#router
    if (rendezvous.length > 0) this.#lastRendezvous = rendezvous
    return {
      rendezvous: [...rendezvous].sort(),
      lostRendezvous: rendezvous.length === 0 ? this.#lastRendezvous : undefined,
      publicAddress,
      listens: publicAddress !== undefined || this.#dht.isPublic,
      neighbours: [...this.#multicast.peers.keys()].sort(),
      usesPublicDht: this.#dht.choice.dht === 'public',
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

  /** Sets the other members and their announced addresses. Addresses discovered by multicast are dialled too. */
  setPeers(peers: Peers): void {
    this.#peers = peers
    this.#apply()
    this.#reviewDht()
  }

  async stop(): Promise<void> {
    this.#isClosed = true
    this.#unwatch()
    this.#dht.stop()
    this.#multicast.close()
    await this.consensus.close()
    await this.links.close()
  }

  #apply(): void {
    if (this.#isClosed) return
    const met = this.#multicast.peers
    this.links.setPeers(new Map([...this.#peers].map(([key, known]) => [key, mergedAddresses(known, met.get(key))])))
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

interface Opened {
  links: Links
  swarm: SwarmTransport
  webSocket: WebSocketTransport
  isInside: IsOverlayAddress
  dht: DhtSelector
}

interface Guests {
  isAllowed(key: Buffer): boolean
  accept(stream: Parameters<JoinService['accept']>[0]): void
}

async function openTransports(sources: MeshSources, remembered: KnownPeers, guests: Guests): Promise<Opened> {
  const { nodeKey, keyring, options, assignment } = sources
  const { has: isInside } = new MeshAddresses(assignment)
  const { listen, rendezvous, dht: asked, advertise } = options.mesh
  const log = sources.log.child('mesh')
  const keys = keyPair(Buffer.from(nodeKey.seed, 'hex'))
  const clusterKey = clusterKeyPair(keyring)
  const webSocket = new WebSocketTransport({
    keyPair: keys,
    listen,
    isInside,
    log,
    guests: { keyPair: clusterKey, ...guests },
  })
  const bootstrap = [...new Set([...rendezvous, ...remembered.rendezvous])]
  const dht = new DhtSelector(
    { asked, isAdvertised: advertise.length > 0 },
    { hostAddresses: hostAddresses(isInside), known: [...bootstrap, ...publicEndpoints(remembered.peers, isInside)] },
  )
  log.info(dht.choice.line)
  const swarm = new SwarmTransport({
    keyPair: keys,
    topics: [joinTopic(clusterKey.publicKey.toString('hex'))],
    host: listen.host.includes(':') ? undefined : listen.host,
    port: listen.port,
    publicHost: publicHost(options.mesh),
    bootstrap,
    dht: dht.choice.dht,
    guests,
    isInside,
    log,
  })
  const isSix = listen.host.includes(':')
  const six = new Ipv6Transport({ keyPair: keys, host: isSix ? listen.host : '::', port: isSix ? listen.port : 0, log })
  const relay = new PeerRelayTransport({ keyPair: keys, log })
  const links = await openLinks({
    self: keys.publicKey.toString('hex'),
    transports: [webSocket, swarm, six, relay],
    isInside,
    log,
    clock: systemClock,
    random: Math.random,
  })
  relay.serveOn(links)
  return { links, swarm, webSocket, isInside, dht }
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

/** The keys that identify the replicated log and this node in it. */
export function logIdentity(nodeKey: NodeKey, keyring: Keyring) {
  const { seed, generation } = keyring.operations
  return {
    id: keyPair(Buffer.from(nodeKey.seed, 'hex')).publicKey.toString('hex'),
    seed: Buffer.from(seed, 'hex'),
    generation,
    secret: digest('skein raft log', nodeKey.seed),
    cluster: clusterKeyPair(keyring).publicKey.toString('hex'),
  }
}

/** Derives a value from a secret without revealing the secret. */
function digest(purpose: string, secret: string): Buffer {
  return createHash('sha256').update(purpose).update(secret).digest()
}
