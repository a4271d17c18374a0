import type NoiseSecretStream from '@hyperswarm/secret-stream'
import { within } from '../clock/deadline.ts'
import { Semaphore } from '../concurrency/semaphore.ts'
import { Diagnosis } from '../link/dial/diagnosis.ts'
import { NothingToDial } from '../link/dial/dialler.ts'
import type { PeerAddresses, PeerKey } from '../link/links.ts'
import type { Connection, LinkTransport, LinkTransportOwner } from '../link/transport.ts'
import { acceptGuest, connectionOf } from './connection.ts'
import type { Dht } from './dht-choice.ts'
import { dialDirectly, dialPeer } from './dial.ts'
import { formatEndpoint, hostOf, isGlobal, resolveEndpoints } from './endpoint.ts'
import { keepPunchErrors } from './internals/hyperdht.ts'
import { probeFrom } from './netcheck/active-probe.ts'
import type { Observations } from './netcheck/facts.ts'
import { NetworkWatch } from './netcheck/network-watch.ts'
import { dhtObstacle } from './netcheck/obstacles.ts'
import type { OpenNode } from './open-node.ts'
import { isOwnSocket } from './own-socket.ts'
import { SwarmNode } from './swarm-node.ts'
import type { SwarmOptions } from './swarm-options.ts'
import { dialTopic } from './topics.ts'
import { PunchBackoff, upgrade } from './upgrade.ts'

const maxParallelDials = 16
const maxPendingHandshakes = 128
const dialTimeoutMs = 15_000
const handshakeTimeoutMs = 10_000
/** How long a dial waits for the first relay to be known. */
const relayPatienceMs = 1000

/** Hyperswarm's DHT, hole punching and relays as a transport of links. */
export class SwarmTransport implements LinkTransport {
  readonly name = 'hyperswarm'
  readonly network: NetworkWatch
  readonly #options: SwarmOptions
  readonly #node: SwarmNode
  readonly #dials = new Semaphore(maxParallelDials)
  readonly #punches = new PunchBackoff()
  readonly #connections = new Set<Connection>()
  readonly #watchers = new Set<() => void>()
  #peers: ReadonlyMap<PeerKey, PeerAddresses> = new Map()
  #owner: LinkTransportOwner | undefined
  #externalHost: string | undefined
  #pendingHandshakes = 0

  constructor(options: SwarmOptions) {
    this.#options = options
    const { guests } = options
    keepPunchErrors()
    this.network = new NetworkWatch({
      usesDht: () => this.#node.activeDht !== 'none' || options.bootstrap.length > 0,
      changed: () => this.#changed(),
    })
    this.#node = new SwarmNode(options, {
      isAllowed: (key) => guests?.isAllowed(key) || this.#owner!.isAllowed(key.toString('hex')),
      hasRoom: () => this.#pendingHandshakes < maxPendingHandshakes,
      accept: (stream, opened) => this.#accept(stream, opened),
      peerEndpoints: () => [...this.#peers.values()].map(({ udp }) => udp),
      remoteHosts: () => [...this.#connections].map(({ via }) => hostOf(via)),
      found: () => this.#owner?.mayFindPeers?.(),
      moved: (newHost) => {
        options.log.info('the external address of this node has changed')
        this.#owner?.mayFindPeers?.()
        // Each home reports the same change.
        if (newHost === undefined || newHost === this.#externalHost) return
        this.#externalHost = newHost
        this.#owner?.externalAddressChanged?.()
        this.#changed()
      },
      changed: () => {
        this.network.observe(this.#node.current?.node)
        this.#changed()
      },
    })
  }

  async start(owner: LinkTransportOwner): Promise<void> {
    this.#owner = owner
    this.network.readHost()
    await this.#node.start()
  }

  setPeers(peers: ReadonlyMap<PeerKey, PeerAddresses>): void {
    this.#peers = peers
    this.#punches.forget((peer) => !peers.has(peer))
    this.#node.peersChanged()
  }

  /** Where everybody reaches this node: `host:port`; undefined behind NAT. */
  get publicAddress(): string | undefined {
    const address = this.#node.current?.publicAddress
    return address === undefined ? undefined : formatEndpoint(address)
  }

  /** This node's public address as others see it, once that is known. */
  get externalHost(): string | undefined {
    return this.#externalHost
  }

  /** The UDP port in use, for announcements on the local network; 0 before `start`. */
  get port(): number {
    return this.#node.port
  }

  /** `host:port` of rendezvous and public members that answer now, itself among them: for tokens and the next start. */
  get rendezvous(): string[] {
    const answering = this.#node.rendezvous.endpoints
    return this.publicAddress === undefined ? answering : [this.publicAddress, ...answering]
  }

  /** The IPv6 endpoints of those rendezvous that have both families. */
  get ipv6Rendezvous(): string[] {
    return this.#node.rendezvous.ipv6
  }

  /** Calls when `publicAddress`, `externalHost`, `port`, `rendezvous` or `network.announced` changed, until the returned function is called. */
  onChange(changed: () => void): () => void {
    this.#watchers.add(changed)
    return () => this.#watchers.delete(changed)
  }

  dial(peer: PeerKey, addresses: PeerAddresses, signal: AbortSignal): Promise<Connection> | undefined {
    const { bootstrap } = this.#options
    const dht = this.#node.activeDht
    const hasWay = addresses.udp.length > 0 || bootstrap.length > 0 || dht !== 'none' || this.rendezvous.length > 0
    if (!hasWay) return undefined
    return this.#dial(peer, addresses.udp, signal)
  }

  /** Connects to whoever of a topic answers first. Rejects with one sentence when nobody does. */
  async dialTopic(topic: Buffer, outer: AbortSignal): Promise<NoiseSecretStream> {
    const { node, relays } = await this.#node.opened
    // Before the first rendezvous has answered nobody can be found.
    if (relays.answering.length === 0) await relays.probe()
    const signal = AbortSignal.any([outer, AbortSignal.timeout(dialTimeoutMs)])
    return dialTopic({ node, relays, keyPair: this.#options.keyPair, topic, network: this.network }, signal)
  }

  /** Announces this node under these topics, in addition to those of its options. */
  setExtraTopics(topics: readonly Buffer[]): void {
    this.#node.setExtraTopics(topics)
  }

  /** Pings the DHT, also while it is paused, the rendezvous servers and the public members now. */
  async probe(): Promise<Observations> {
    const { node } = await this.#node.opened
    const members = [...this.#peers.values()].flatMap(({ udp }) => udp)
    const rendezvous = [...this.#options.bootstrap, ...members.filter((endpoint) => isGlobal(hostOf(endpoint)))]
    return probeFrom(node, { dht: this.#node.dht, rendezvous, members })
  }

  get isDhtPaused(): boolean {
    return this.#node.isDhtPaused
  }

  /** While paused, the node sends nothing to the DHT. Connections stay open. */
  pauseDht(isPaused: boolean): void {
    this.#node.pauseDht(isPaused)
  }

  /** Closes all connections. Their links resume. */
  useDht(dht: Dht): void {
    this.#node.useDht(dht)
  }

  networkChanged(): void {
    this.#punches.forget(() => true)
    this.#node.networkChanged()
    this.network.readHost()
  }

  pathLost(): void {
    this.#node.checkAddress()
  }

  async close(): Promise<void> {
    await this.#node.close()
  }

  async #dial(peer: PeerKey, endpoints: string[], outer: AbortSignal): Promise<Connection> {
    const late = AbortSignal.timeout(dialTimeoutMs)
    const signal = AbortSignal.any([outer, late])
    await this.#dials.acquire(1, signal)
    try {
      const { node, relays } = await this.#node.opened
      if (node.firewalled && relays.choose() === null) {
        await within(relayPatienceMs, relays.probe(), () => new Error('late')).catch(() => {})
      }
      const resolved = await resolveEndpoints(endpoints)
      const addresses = resolved.filter((address) => !isOwnSocket(address, this.port))
      const { keyPair } = this.#options
      const pathChanged = (connection: Connection) => this.#pathChanged(connection)
      const isRelayed = [...this.#connections].some((one) => one.peer === peer && one.pathKind === 'relayed')
      const isPunchDue = this.#punches.waitMs(peer) === 0
      const dial = { node, relays, keyPair, peer, addresses, isRelayed, isPunchDue, signal, pathChanged }
      const { connection, direct } = await dialPeer(dial)
      if (this.#leftToDirect(connection)) throw new NothingToDial()
      this.#track(connection)
      if (connection.pathKind === 'relayed') {
        upgrade({
          relayed: connection,
          first: direct,
          backoff: this.#punches,
          tryAgain: () => dialDirectly(dial),
          found: (better) => this.#found(better),
        })
      }
      return connection
    } catch (error) {
      if (error instanceof NothingToDial) throw error
      if (!outer.aborted) {
        this.#punches.forget((one) => one === peer)
        this.#node.dialFailed()
      }
      throw this.#diagnosed(late.aborted ? new Error(`not reached in ${dialTimeoutMs / 1000} s`) : (error as Error))
    } finally {
      this.#dials.release()
    }
  }

  /** Only a DHT that responds can tell whether the peer is there. */
  #diagnosed(error: Error): Error {
    const facts = this.network.facts()
    const obstacle = dhtObstacle(facts)
    if (obstacle !== undefined) return new Diagnosis(obstacle.cause, { isPartial: true })
    return facts.dht === 'works' ? new Diagnosis(error.message) : error
  }

  #changed(): void {
    for (const changed of this.#watchers) changed()
  }

  async #accept(stream: NoiseSecretStream, { node }: OpenNode): Promise<void> {
    this.#pendingHandshakes++
    const timer = setTimeout(() => stream.destroy(), handshakeTimeoutMs)
    try {
      const connection = await connectionOf(stream, node, (changed) => this.#pathChanged(changed))
      if (connection === undefined) return
      this.#track(connection)
      if (!acceptGuest(this.#options.guests, connection) && !this.#leftToDirect(connection))
        this.#owner!.accept(connection)
    } finally {
      clearTimeout(timer)
      this.#pendingHandshakes--
    }
  }

  /** A direct connection in place of a relayed one. */
  #found(connection: Connection): void {
    if (this.#leftToDirect(connection)) return
    this.#track(connection)
    this.#owner!.accept(connection)
  }

  /** Closes a member's stream to an aliased host. `DirectTransport` connects these two ends, on a socket that the tunnel can use. */
  #leftToDirect({ host, stream }: Connection): boolean {
    if (!host?.includes(':') || this.#options.isBrief || this.#options.candidates === undefined) return false
    stream.destroy()
    return true
  }

  #track(connection: Connection): void {
    this.#connections.add(connection)
    connection.stream.on('close', () => {
      this.#connections.delete(connection)
      this.#node.connectionClosed(hostOf(connection.via))
    })
    if (connection.pathKind === 'udp') this.#punches.forget((peer) => peer === connection.peer)
    this.#node.noteSource(hostOf(connection.via))
  }

  #pathChanged(connection: Connection): void {
    this.#node.noteSource(hostOf(connection.via))
    this.#owner!.pathChanged(connection)
  }
}
