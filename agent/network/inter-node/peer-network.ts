import type { Node } from '../../../api/schema/generated/types/core-v1.ts'
import { setAlignedInterval } from '../../../mesh/clock/aligned-interval.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import { NetworkChanges } from '../../../mesh/udx/network-changes.ts'
import { addressOf, familyOfText } from '../address/address.ts'
import type { Surroundings } from '../address/endpoint-selection.ts'
import { isPrivate } from '../address/private.ts'
import { families, NetlinkSocket } from '../netlink/socket.ts'
import type { CleartextSenders } from '../services/guard.ts'
import { tableName } from '../services/layout.ts'
import { readUsedRanges } from '../services/used-ranges.ts'
import type { TunnelTraffic } from '../tunnel/wire-bytes.ts'
import { cleartextSenders, ownAddressesFor, type SenderLocation, senderLocationOf } from './cleartext-senders.ts'
import { MemberPaths } from './member-paths.ts'
import type { NetworkLinks } from './network-links.ts'
import { chooseUnprobedTransport, isByKernel, type Peer, peerOf, type TransportKind } from './peer.ts'
import { defaultIdleAfterMs } from './peer-activity.ts'
import type { PeerPath } from './peer-path.ts'
import { PeerRoutes } from './peer-routes.ts'
import { ReachabilityWatch } from './reachability-watch.ts'
import { TransportMeter, type TransportMetrics, unprobedMetrics } from './transport-meter.ts'
import type { Underlay } from './underlay.ts'

export interface PeerNetworkOptions {
  nodeName: string
  nodeAddress: string
  /** This node's overlay address of the other family, once the cluster is dual stack. */
  secondaryAddress?(): string | undefined
  instance: string
  /** The links to other nodes. Without them, transports are chosen from Node objects alone and are not probed. */
  links?: NetworkLinks
  /** Routes and VXLAN are neither offered nor accepted. */
  alwaysEncrypts?: boolean
  /** For tests: use this transport for all peers. */
  forcedTransport?: TransportKind
  /** For tests: how long a peer stays active after the last pod packet. */
  idleAfterMs?: number
  /** The tunnel's UDP port; any by default. */
  tunnelPort?: number
  /** Whether this node has endpoints of any Service. */
  holdsEndpoints(name: string): boolean
  /** Called when the transport to or from some node has changed, or the `surroundings` have. */
  changed(): void
  log: Logger
}

/** The interval for asking the kernel which pod ranges were used, and whether its routes or addresses have changed. */
const tickMs = 1000
/** In ticks: how often routes are compared at most, watched paths are sampled, and the state of all links is read. */
const [refreshTicks, sampleTicks, linkTicks] = [2, 5, 15]
const [measureMs, measurePollMs] = [3000, 100]

/** Keeps the routes to every other node on the best transport that currently works. */
export class PeerNetwork {
  readonly #options: PeerNetworkOptions
  readonly #routes: PeerRoutes
  readonly #changes = new NetworkChanges()
  readonly #netfilter = new NetlinkSocket(families.netfilter)
  readonly #meter = new TransportMeter()
  readonly #reachability: ReachabilityWatch
  #paths: MemberPaths | undefined
  #peers: Peer[] = []
  #underlay: Underlay = { networks: [], addresses6: [] }
  #stopTicks: (() => void) | undefined
  #ticks = 0
  #usedRangesReadMs = performance.now()
  /** Routes must be compared at the next refresh, even if the kernel reports no change. */
  #isStale = true
  /** The transports that the kernel's routes were last set to. */
  #routed = ''
  /** All paths are idle and routed to the TUN device, which reports their first packet. */
  #isAsleep = false
  #senders = cleartextSenders(new Map())

  constructor(options: PeerNetworkOptions) {
    this.#options = options
    const { nodeAddress, secondaryAddress, instance, log } = options
    this.#reachability = new ReachabilityWatch(options.nodeName)
    this.#routes = new PeerRoutes({ nodeAddress: addressOf(nodeAddress), secondaryAddress, instance, log })
  }

  /** The UDP port of this node's tunnel, once there are peers. */
  get tunnelPort(): number | undefined {
    return this.#paths?.tunnel?.port
  }

  get tunnelTraffic(): TunnelTraffic {
    const none = { sentBytes: 0, receivedBytes: 0 }
    return this.#paths?.tunnel?.traffic() ?? { local: none, remote: none }
  }

  get surroundings(): Surroundings {
    return this.#reachability.surroundings
  }

  /** The paths that are active or lead to a neighbour. */
  get watched(): PeerPath[] {
    return [...(this.#paths?.watched ?? [])]
  }

  /** The senders whose unencrypted packets may reach this node's pods. */
  get senders(): CleartextSenders {
    return this.#senders
  }

  /** By name of the node. */
  transports(): Map<string, TransportMetrics> {
    return new Map(
      this.#peers.map(({ name }) => {
        const path = this.#paths?.all.get(name)
        return [name, path ? this.#meter.metricsOf(path) : unprobedMetrics(this.#routes.transports.get(name))]
      }),
    )
  }

  /** Activates the paths to all nodes. Resolves once each has answered or is silent, or after 3 s. */
  async measure(): Promise<void> {
    const paths = [...(this.#paths?.all.values() ?? [])]
    const endMs = performance.now() + measureMs
    for (const path of paths) {
      path.wake('local', performance.now())
      path.use(performance.now())
      this.#paths!.touch(path)
    }
    const isMeasured = ({ isSilent, selector, prober }: PeerPath) =>
      isSilent || (prober.metrics().inner?.isAlive && (selector.transport?.kind ?? 'link') !== 'link')
    do await Bun.sleep(measurePollMs)
    while (performance.now() < endMs && !paths.every(isMeasured))
  }

  /** Sets all nodes of the cluster. The first call starts the network. */
  setNodes(nodes: Node[]): void {
    const others = nodes.filter(({ metadata }) => metadata?.name !== this.#options.nodeName)
    const peers = others.flatMap((node) => peerOf(node) ?? [])
    this.#isStale ||= !Bun.deepEquals(peers, this.#peers)
    this.#peers = peers
    this.#reachability.setNodes(nodes)
    this.#stopTicks ??= setAlignedInterval(() => this.#attempt(() => this.#tick()), tickMs)
    this.#attempt(() => {
      const isRefresh = this.#readNetworks()
      this.#paths ??= this.#options.links && this.#openPaths(this.#options.links)
      if (this.#paths) this.#paths.setNodes(peers)
      else this.#judge()
      if (isRefresh) this.#apply(true)
    })
  }

  /** Call this when Service endpoints have changed, since they decide how closely a neighbour is watched. */
  endpointsChanged(): void {
    for (const path of this.watched) if (path.isNeighbour) this.#paths!.touch(path)
  }

  /** Routes and VXLAN stay in place, and the tunnel is removed. */
  async stop(): Promise<void> {
    this.#stopTicks?.()
    const stopped = this.#paths?.stop()
    this.#routes.close()
    this.#changes.close()
    this.#netfilter.close()
    await stopped
  }

  #openPaths(links: NetworkLinks): MemberPaths {
    const { instance, nodeAddress, tunnelPort = 0, forcedTransport, holdsEndpoints, log } = this.#options
    return new MemberPaths({
      links,
      tunnel: { instance, nodeAddress, port: tunnelPort, log: log.child('tunnel') },
      forcedTransport,
      alwaysEncrypts: this.#options.alwaysEncrypts,
      holdsEndpoints,
      idleAfterMs: this.#options.idleAfterMs ?? defaultIdleAfterMs,
      underlay: () => this.#underlay,
      hasVxlan: familyOfText(nodeAddress) === 'IPv4',
      hasLeftoverRoutes: (node) => !this.#options.alwaysEncrypts && this.#routes.leftoverTransport(node) !== undefined,
      changed: () => this.#attempt(() => this.#apply(false)),
      updated: () => this.#attempt(() => this.#judge()),
      log,
    })
  }

  #judge(): void {
    if (this.#reachability.update(this.#paths)) this.#options.changed()
  }

  #tick(): void {
    const nowMs = performance.now()
    // A device that was down has lost its routes, and its neighbours are silent until they are restored.
    const isDue = ++this.#ticks % refreshTicks === 0 || this.#paths?.watched.values().some(({ isSilent }) => isSilent)
    if (isDue && this.#readNetworks()) this.#apply(true)
    const paths = this.#paths
    if (paths === undefined) return
    if (this.#ticks % linkTicks === 0) paths.refreshLinks()
    if (paths.all.size === 0) return
    if (this.surroundings.avoided.values().some(({ isLasting, reason }) => !isLasting || reason !== 'silent'))
      this.#judge()
    const { instance, nodeAddress, secondaryAddress } = this.#options
    const isSample = this.#ticks % sampleTicks === 0
    // The TUN device cannot report a packet that a firewall or a policy route has dropped, and that path must be probed.
    if (this.#isAsleep && !isSample) return
    const elapsedMs = nowMs - this.#usedRangesReadMs
    this.#usedRangesReadMs = nowMs
    for (const address of [nodeAddress, secondaryAddress?.()])
      if (address)
        paths.useRanges(readUsedRanges(this.#netfilter, tableName(instance), elapsedMs, familyOfText(address)))
    if (!isSample) return
    for (const path of paths.watched) {
      this.#meter.sample(path, nowMs)
      paths.touch(path)
    }
  }

  /** Reads this node's networks if they may have changed. Returns true if so. */
  #readNetworks(): boolean {
    if (!this.#changes.take() && !this.#isStale) return false
    this.#isStale = false
    this.#underlay = this.#routes.underlay()
    this.#paths?.checkOwnEndpoints()
    return true
  }

  /** Brings the routes and the guard's senders up to date. */
  #apply(isRefresh: boolean): void {
    const { links, forcedTransport } = this.#options
    const places = new Map(this.#peers.map((peer) => [peer, this.#placeOf(peer)]))
    const ownAddresses = ownAddressesFor(places.values(), this.#underlay.networks)
    const senders = { ...cleartextSenders(places), ownAddresses }
    if (!Bun.deepEquals(senders, this.#senders)) this.#senders = senders
    const transports = this.#peers.flatMap((peer) => {
      const transport = links
        ? this.#paths?.all.get(peer.name)?.transport
        : chooseUnprobedTransport(peer, this.#underlay.networks, forcedTransport)
      return transport === undefined ? [] : [[peer.name, transport] as const]
    })
    const text = JSON.stringify(transports)
    const isParked = ({ isIdle, transport }: PeerPath) => isIdle && transport !== undefined && !isByKernel(transport)
    this.#isAsleep = false
    try {
      if (isRefresh || text !== this.#routed) this.#routes.set(this.#peers, new Map(transports))
      this.#routed = text
      this.#isAsleep = this.#paths?.all.values().every(isParked) ?? false
    } finally {
      this.#options.changed()
    }
  }

  /** For a member that this process has not reached yet, uses the location that the previous process left in the routes. */
  #placeOf(peer: Peer): SenderLocation {
    if (this.#options.alwaysEncrypts) return { addresses: [], links: [] }
    const place = this.#paths?.all.get(peer.name)?.place
    if (place !== undefined) return place
    if (this.#options.links === undefined)
      return senderLocationOf(peer.outerAddresses.filter(isPrivate), this.#underlay.networks)
    const left = this.#routes.leftoverTransport(peer)
    if (left?.kind === 'route') return { addresses: [left.gateway, ...peer.outerAddresses], links: [left.link] }
    return { addresses: left === undefined ? [] : peer.outerAddresses, links: [] }
  }

  #attempt(action: () => void): void {
    try {
      action()
    } catch (error) {
      this.#isStale = true
      this.#options.log.error('the routes to other nodes could not be set; trying again', {
        error: (error as Error).message,
      })
    }
  }
}
