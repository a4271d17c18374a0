import { isIPv4 } from 'node:net'
import type { Node } from '../../../api/schema/generated/types/core-v1.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import { NetworkChanges } from '../../../mesh/udx/network-changes.ts'
import { type Address, addressOf, formatAddress, formatCidr } from '../address/address.ts'
import { isPrivate } from '../address/private.ts'
import type { CleartextSenders } from '../services/guard.ts'
import type { Endpoint } from '../tunnel/shared.ts'
import { maxTunnelMtu, Tunnel, type TunnelEndpoint } from '../tunnel/tunnel.ts'
import { cleartextSenders, type SenderLocation, senderLocationOf } from './cleartext-senders.ts'
import type { LinkedPeer, NetworkLinks } from './network-links.ts'
import { maxEndpoints, maxObserved } from './network-message.ts'
import {
  chooseUnprobedTransport,
  type LocalNetwork,
  type Peer,
  type PodTransport,
  peerOf,
  type TransportKind,
} from './peer.ts'
import { describe, PeerRoutes } from './peer-routes.ts'
import { TransportMeter, type TransportMetrics } from './transport-meter.ts'
import { directAddresses, TransportSelector, workingTransports } from './transport-selection.ts'

export interface PeerNetworkOptions {
  nodeName: string
  nodeAddress: string
  instance: string
  /** The links to other nodes. Without them, transports are chosen from Node objects alone and are not probed. */
  links?: NetworkLinks
  /** For tests: use this transport for all peers. */
  forcedTransport?: TransportKind
  /** The tunnel's UDP port; any by default. */
  tunnelPort?: number
  /** Rendezvous hosts, as `host:port`, which tell where the tunnel's socket is seen from outside. */
  reflectors?: readonly string[]
  /** Called when the transport to or from some node has changed. */
  changed?: () => void
  log: Logger
}

/** The interval for reevaluating transports: the minimum, and the time per peer. */
const [minLookMs, lookMsAPeer] = [100, 2]
/** How often this node's networks are read and its routes compared, while the kernel tells of changes. */
const refreshMs = 2000

interface Wanted {
  peers: Peer[]
  transports: Map<string, PodTransport>
}

/** Keeps this node connected to every other node over the best transport that currently works. */
export class PeerNetwork {
  /** Names of the nodes that no longer reply to pings on any transport. */
  readonly silent = new Set<string>()
  readonly #options: PeerNetworkOptions
  readonly #routes: PeerRoutes
  readonly #changes = new NetworkChanges()
  readonly #choices = new Map<string, TransportSelector>()
  readonly #meter = new TransportMeter()
  /** Where members were last seen directly: their pods go on sending while nobody answers pings. */
  readonly #places = new Map<string, SenderLocation>()
  #peers: Peer[] = []
  #tunnel: Tunnel | undefined
  #networks: LocalNetwork[] = []
  #addresses6: Address[] = []
  #timer: ReturnType<typeof setTimeout> | undefined
  #refreshAtMs = 0
  /** Routes are to be compared, whatever the kernel tells. */
  #isStale = true
  /** What the kernel's routes and the tunnel were made from. */
  #routed = ''
  #tunnelled = ''
  #told = ''
  #senders = cleartextSenders(new Map())
  #isStopped = false

  constructor(options: PeerNetworkOptions) {
    this.#options = options
    const { nodeAddress, instance, log, links } = options
    this.#routes = new PeerRoutes({ nodeAddress: addressOf(nodeAddress), instance, log })
    links?.attach({
      changed: () => this.#look(),
      packet: (name, packet) => void this.#tunnel?.takeFromLink(name, packet),
    })
  }

  /** The UDP port of this node's tunnel, once there are peers. */
  get tunnelPort(): number | undefined {
    return this.#tunnel?.port
  }

  /** By name of the node. */
  transports(): Map<string, TransportMetrics> {
    const linked = new Map((this.#options.links?.peers() ?? []).map((peer) => [peer.name, peer]))
    return new Map(
      this.#peers.map(({ name }) => {
        const choice = this.#choices.get(name)
        const transport = choice === undefined ? this.#routes.transports.get(name) : choice.transport
        const metrics = this.#tunnel?.metricsOf(name)
        return [name, this.#meter.metricsOf(name, transport, choice?.isWorking, metrics, linked.get(name)?.status)]
      }),
    )
  }

  /** The senders whose unencrypted packets may reach this node's pods. */
  get senders(): CleartextSenders {
    return this.#senders
  }

  /** All nodes of the cluster. */
  setNodes(nodes: Node[]): void {
    const others = nodes.filter(({ metadata }) => metadata?.name !== this.#options.nodeName)
    const peers = others.flatMap((node) => peerOf(node) ?? [])
    this.#isStale ||= !Bun.deepEquals(peers, this.#peers)
    this.#peers = peers
    this.#refreshAtMs = 0
    this.#look()
  }

  /** Ends; routes and VXLAN stay, the tunnel goes. */
  async stop(): Promise<void> {
    this.#isStopped = true
    this.#options.links?.detach()
    clearTimeout(this.#timer)
    this.#routes.close()
    this.#changes.close()
    await this.#tunnel?.stop()
  }

  #look(): void {
    if (this.#isStopped) return
    clearTimeout(this.#timer)
    const { links } = this.#options
    const isAlone = this.#peers.length === 0 && !links?.hasPeers
    const lookMs = isAlone ? refreshMs : Math.max(minLookMs, this.#peers.length * lookMsAPeer)
    this.#timer = setTimeout(() => this.#look(), lookMs)
    const nowMs = performance.now()
    try {
      const isRefresh = nowMs >= this.#refreshAtMs && (this.#changes.take() || this.#isStale)
      if (isRefresh) {
        this.#refreshAtMs = nowMs + refreshMs
        this.#isStale = false
        this.#networks = this.#routes.networks()
        this.#addresses6 = this.#routes.outerAddresses6()
      }
      const transports = links === undefined ? this.#unprobedTransports() : this.#probedTransports(links, nowMs)
      this.#admit()
      this.#route({ peers: this.#peers, transports }, isRefresh)
    } catch (error) {
      this.#routed = ''
      this.#isStale = true
      this.#refreshAtMs = nowMs + refreshMs
      this.#options.log.error('the ways to other nodes could not be made; trying again', {
        error: (error as Error).message,
      })
    }
  }

  #admit(): void {
    const senders = cleartextSenders(new Map(this.#peers.map((peer) => [peer, this.#placeOf(peer)])))
    if (JSON.stringify(senders) === JSON.stringify(this.#senders)) return
    this.#senders = senders
    this.#options.changed?.()
  }

  /**
   * For a member that this process has not seen yet, uses the location that the previous process left in the routes.
   */
  #placeOf(peer: Peer): SenderLocation {
    const place = this.#places.get(peer.name)
    if (place !== undefined) return place
    if (this.#options.links === undefined)
      return senderLocationOf(peer.outerAddresses.filter(isPrivate), this.#networks)
    const left = this.#routes.leftoverTransport(peer)
    if (left?.kind === 'route') return { addresses: [left.gateway, ...peer.outerAddresses], links: [left.link] }
    return { addresses: left === undefined ? [] : peer.outerAddresses, links: [] }
  }

  #route(wanted: Wanted, isRefresh: boolean): void {
    const transports = [...wanted.transports].map(([name, transport]) => {
      return `${name} ${describe(transport)} ${'link' in transport && transport.link} ${'mtu' in transport && transport.mtu}`
    })
    const text = transports.join()
    if (text === this.#routed && !isRefresh) return
    this.#routes.set(wanted.peers, wanted.transports)
    if (text === this.#routed) return
    this.#routed = text
    this.#options.changed?.()
  }

  #unprobedTransports(): Map<string, PodTransport> {
    return new Map(
      this.#peers.flatMap((peer) => {
        const transport = chooseUnprobedTransport(peer, this.#networks, this.#options.forcedTransport)
        return transport === undefined ? [] : [[peer.name, transport] as const]
      }),
    )
  }

  #probedTransports(links: NetworkLinks, nowMs: number): Map<string, PodTransport> {
    const linked = links.peers()
    const tunnel = this.#tunnel ?? (links.hasPeers ? this.#openTunnel(links) : undefined)
    if (tunnel === undefined) return new Map()
    this.#tellOwnEnd(tunnel, links, linked)
    for (const peer of linked) this.#choose(peer, tunnel, links, nowMs)
    const names = new Set(linked.map(({ name }) => name))
    for (const name of this.#choices.keys()) if (!names.has(name)) this.#choices.delete(name)
    this.#setTunnelPeers(tunnel, linked)
    this.#meter.note(nowMs, this.#peers, tunnel)
    const transports = [...this.#choices].flatMap(([name, { transport }]) =>
      transport === undefined ? [] : [[name, transport] as const],
    )
    return new Map(transports)
  }

  #openTunnel(links: NetworkLinks): Tunnel {
    const { instance, nodeAddress, tunnelPort = 0, reflectors, log } = this.#options
    const toLink = (name: string, packet: Uint8Array) => void links.sendPacket(name, packet)
    const common = { port: tunnelPort, reflectors, toLink, log: log.child('tunnel') }
    this.#tunnel = new Tunnel({ instance, nodeAddress, ...common })
    return this.#tunnel
  }

  /** Where the tunnel's socket is, and where others see it. */
  #tellOwnEnd(tunnel: Tunnel, links: NetworkLinks, linked: LinkedPeer[]): void {
    const { port } = tunnel
    const own = [...this.#networks.map(({ address }) => address).slice(0, maxEndpoints - 1), ...this.#addresses6]
    const endpoints = own.slice(0, maxEndpoints).map((address) => ({ address: formatAddress(address), port }))
    const seen = linked.flatMap(({ name }) => tunnel.metricsOf(name)?.paths ?? [])
    const byPeers = seen.flatMap((path) => (path.isAlive ? (path.observed ?? []) : []))
    const observed = distinct([...tunnel.reflected, ...byPeers])
    const foreign = observed.filter(({ address }) => !endpoints.some((endpoint) => endpoint.address === address))
    const end = { endpoints, observed: foreign.slice(0, maxObserved) }
    const text = JSON.stringify(end)
    if (text === this.#told) return
    this.#told = text
    links.setOwnEnd(end)
  }

  #choose(peer: LinkedPeer, tunnel: Tunnel, links: NetworkLinks, nowMs: number): void {
    const { name, endpoints, isLinked, offered } = peer
    const addresses: Address[] = endpoints.map(({ address }) => addressOf(address))
    const metrics = tunnel.metricsOf(name)
    const { link: tunnelLink } = tunnel
    const tunnelMtu = mtuBelow(maxTunnelMtu, metrics?.current?.mtu)
    const view = { addresses, paths: metrics?.paths ?? [], isLinked, tunnelLink, tunnelMtu }
    const choice = this.#choices.get(name) ?? new TransportSelector(nowMs)
    this.#choices.set(name, choice)
    if (view.paths.some(({ isAlive }) => isAlive))
      this.#places.set(name, senderLocationOf(directAddresses(view, this.#networks), this.#networks))
    const working = workingTransports(view, this.#networks, this.#options.forcedTransport)
    choice.update(working, offered, metrics?.inner?.isAlive ?? false, nowMs)
    links.offer(name, choice.offered)
    const isSilent = metrics?.inner?.isAlive === false
    if (isSilent === this.silent.has(name)) return
    if (isSilent) this.silent.add(name)
    else this.silent.delete(name)
    this.#options.changed?.()
  }

  #setTunnelPeers(tunnel: Tunnel, linked: LinkedPeer[]): void {
    const known = new Map(this.#peers.map((peer) => [peer.name, peer]))
    const peers = linked.map((peer): TunnelEndpoint => {
      const { name, secret, isInitiator } = peer
      const isByLink = this.#choices.get(name)?.transport?.kind === 'link'
      const node = known.get(name)
      const [own] = peer.endpoints
      const inner = node && own && { address: formatAddress(node.nodeAddress), port: own.port }
      return { name, secret, isInitiator, cidrs: cidrsOf(node), endpoints: endpointsOf(peer), inner, isByLink }
    })
    const text = JSON.stringify(peers.map((peer) => ({ ...peer, secret: Buffer.from(peer.secret).toString('base64') })))
    if (text === this.#tunnelled) return
    tunnel.setPeers(peers)
    this.#tunnelled = text
  }
}

/** Where to try to reach the peer's tunnel: also at its link's address, since many NATs keep the port. */
function endpointsOf({ endpoints, observed, status: { host } }: LinkedPeer): Endpoint[] {
  const guess =
    host === undefined || !isIPv4(host) ? [] : endpoints.slice(0, 1).map(({ port }) => ({ address: host, port }))
  return distinct([...endpoints, ...observed, ...guess])
}

const mtuBelow = (most: number, mtu: number | undefined): number | undefined =>
  mtu !== undefined && mtu < most ? mtu : undefined

function distinct(endpoints: Endpoint[]): Endpoint[] {
  return [...new Map(endpoints.map((endpoint) => [`${endpoint.address} ${endpoint.port}`, endpoint])).values()]
}

/** Empty while the peer's Node object is missing: its session goes on, since its secret could not be used again. */
function cidrsOf(peer: Peer | undefined): string[] {
  if (peer === undefined) return []
  const own = { address: peer.nodeAddress, prefixLength: peer.nodeAddress.length * 8 }
  return [own, ...peer.podCidrs].map(formatCidr)
}
