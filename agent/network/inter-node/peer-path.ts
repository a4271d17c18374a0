import type { PeerKey } from '../../../mesh/link/links.ts'
import { addressOf, contains, formatAddress, formatCidr, minIpv6Mtu } from '../address/address.ts'
import { isPrivate } from '../address/private.ts'
import { heartbeatIntervalsMs } from '../tunnel/heartbeats.ts'
import { maxTunnelMtu } from '../tunnel/packet-sizes.ts'
import type { PeerMetrics, PeerProber } from '../tunnel/peer-prober.ts'
import { trafficBits } from '../tunnel/shared.ts'
import type { Tunnel } from '../tunnel/tunnel.ts'
import { type SenderLocation, senderLocationOf } from './cleartext-senders.ts'
import type { NetworkLinks, PeerLink } from './network-links.ts'
import { endpointsOf } from './own-end.ts'
import { destinationsOf, isByKernel, type Peer, type PodTransport, type TransportKind } from './peer.ts'
import { keysTimeoutMs, reactionTo, roundMsOf, type WakeCause } from './peer-activity.ts'
import { directAddresses, TransportSelector, testedAddress, workingTransports } from './transport-selection.ts'
import type { Underlay } from './underlay.ts'

/** Probes over a route that has just failed count as answered for less than this. */
const replacedAfterMs = 3000

/** What all paths of a node share. */
export interface PathContext {
  links: NetworkLinks
  tunnel: Tunnel
  underlay(): Underlay
  /** VXLAN and its guard rules need IPv4 as the primary family. */
  hasVxlan: boolean
  holdsEndpoints(name: string): boolean
  forcedTransport: TransportKind | undefined
  alwaysEncrypts?: boolean
  idleAfterMs: number
}

/**
 * The path to one member. It is active, and probed, only while pods use it; otherwise its route leads to the TUN device
 * and nothing is sent. A neighbour on a local network keeps its transport and is watched by heartbeats instead.
 */
export class PeerPath {
  /** Undefined while the member's Node object is missing. */
  node: Peer | undefined
  link: PeerLink
  /** What the kernel's routes should use. Undefined keeps the routes that an earlier process left. */
  transport: PodTransport | undefined
  /** The transport that was last selected, which an idle path does not use. */
  lastSelected: PodTransport | undefined
  /** Where the member was last reached directly. Its pods go on sending from there while its agent is down. */
  place: SenderLocation | undefined
  isNeighbour = false
  isSilent = false
  /** When the next round of probing is due. Infinity while the path is not active. */
  dueMs = Number.POSITIVE_INFINITY
  /** When pods last used the path, or an administrator asked about it. */
  usedMs = Number.NEGATIVE_INFINITY
  readonly selector = new TransportSelector(0)
  readonly prober: PeerProber
  readonly #context: PathContext
  #linkPath: PeerLink['path']
  #release: (() => void) | undefined
  #wokeMs = 0
  #activeUntilMs = 0
  #roundedMs = 0
  #wakes = 0
  /** Both ends have the same keys. Keys from before the path woke may be those of a session that has ended. */
  #hasKeys = false
  #isLinkSeen = false
  #wasNeighbour = false
  #hadPath = false
  #keepsLeftover: boolean
  /** A neighbour's route, and when it last worked. Forgotten once another transport has replaced it successfully. */
  #lastRoute: { transport: PodTransport & { kind: 'route' }; atMs: number } | undefined
  /** `resumed`: the neighbour has responded after a silence, and keeps its route while the selector is beginning. */
  #contact: { state: 'steady' | 'resumed' } | { state: 'lost'; heard: PeerLink['heard'] } = { state: 'steady' }
  #kernelTraffic = 0
  /** The last transport through the TUN device. It is kept while the path is idle, with its MTU. */
  #parked: PodTransport

  constructor(
    readonly name: string,
    readonly key: PeerKey,
    hasLeftoverRoutes: boolean,
    context: PathContext,
  ) {
    this.#context = context
    this.#keepsLeftover = hasLeftoverRoutes
    this.#parked = { kind: 'link', link: context.tunnel.link }
    this.link = context.links.linkOf(name)
    this.prober = context.tunnel.setPeer({ name, keys: undefined, cidrs: [], endpoints: [], isByLink: true })
  }

  get isActive(): boolean {
    return this.#release !== undefined
  }

  get isIdle(): boolean {
    return !this.isActive && !this.isNeighbour
  }

  /** When the path woke, if it is still waiting for the peer's keys. */
  get openingSinceMs(): number | undefined {
    return this.isActive && !this.#hasKeys ? this.#wokeMs : undefined
  }

  wake(cause: WakeCause, nowMs: number): void {
    this.#activeUntilMs = nowMs + this.#context.idleAfterMs
    if (cause === 'local') this.#wakes++
    this.prober.schedule.sweep()
    if (this.isActive) return
    this.#release = this.#context.links.hold(this.key)
    this.#wokeMs = this.#roundedMs = this.dueMs = nowMs
  }

  setNode(node: Peer | undefined, nowMs: number): void {
    if (node && !this.node) this.selector.restart(nowMs)
    this.node = node
  }

  /** Pods have used the path. Returns true if that woke it. */
  use(nowMs: number): boolean {
    this.usedMs = nowMs
    this.#activeUntilMs = nowMs + this.#context.idleAfterMs
    if (this.isActive) return false
    this.wake('local', nowMs)
    return true
  }

  /** The kernel has routed a pod packet to the peer, which the tunnel may never see. Returns true if that woke the path. */
  useByKernel(nowMs: number): boolean {
    this.usedMs = nowMs
    if (this.isNeighbour && !this.isSilent) return false
    if (isByKernel(this.transport)) this.#kernelTraffic = trafficBits.sent
    return this.use(nowMs)
  }

  /** Takes in what has changed, runs a round of probing if one is due, and configures the tunnel and the link. */
  update(nowMs: number): void {
    this.#takeLink(nowMs)
    if (this.isActive && !this.#hasKeys && this.link.heard && this.link.heard.sessionId === this.link.sessionId) {
      this.#hasKeys = true
      this.selector.restart(nowMs)
      this.prober.restart()
      this.dueMs = nowMs
    }
    if (nowMs >= this.dueMs) this.#round(nowMs)
    if (this.#hasKeys) this.#select(this.prober.metrics(), nowMs)
    else if (this.isActive) this.isSilent ||= nowMs - this.#wokeMs > keysTimeoutMs(this.link)
    else this.isSilent = this.link.status.state !== 'connected'
    this.#chooseRoute(nowMs)
    this.#configure(nowMs)
  }

  close(): void {
    this.#release?.()
    this.#context.links.announce(this.key, undefined)
  }

  #takeLink(nowMs: number): void {
    const before = this.#isLinkSeen ? this.link : undefined
    this.link = this.#context.links.linkOf(this.name)
    // The link also falls silent while the peer's main thread stalls, and its tunnel goes on then.
    if (this.link.isLinked) this.#linkPath = this.link.path
    const mayBeNear = this.#wasNeighbour || this.#keepsLeftover || this.link.status.isLocal === true
    const { wake, isChanged } = reactionTo(before, this.link, mayBeNear)
    // Routes that the previous process left behind were in use, and must be verified.
    if (before === undefined && this.#keepsLeftover) this.wake('local', nowMs)
    if (wake !== undefined) this.wake(wake, nowMs)
    else if (isChanged) this.prober.schedule.sweep()
    this.#isLinkSeen = true
    // The peer's agent has probably restarted, while its kernel kept forwarding. A detour over the link would stall the
    // connections that are forwarded to the peer from this node's LAN address.
    if (this.#hasKeys && isByKernel(this.transport) && this.link.heard?.keys !== before?.heard?.keys) {
      this.#hasKeys = false
      this.#keepsLeftover = true
    }
  }

  #round(nowMs: number): void {
    if (nowMs >= this.#activeUntilMs) {
      this.#rest(nowMs)
      return
    }
    const { inner, current } = this.prober.metrics()
    const roundTripMs = inner?.isAlive ? inner.roundTripMs : this.link.status.rttMs
    this.dueMs = nowMs + roundMsOf(Math.max(roundTripMs ?? 0, current?.isAlive ? current.roundTripMs : 0))
    if (!this.#hasKeys) return
    this.#configure(nowMs)
    // The receiving thread must know the keys and the candidates before the first reply arrives.
    this.#context.tunnel.commit()
    if (this.prober.round(nowMs - this.#roundedMs, this.#kernelTraffic) !== 0) this.use(nowMs)
    this.#kernelTraffic = 0
    this.#roundedMs = nowMs
  }

  #rest(nowMs: number): void {
    this.#release?.()
    this.#release = undefined
    this.dueMs = Number.POSITIVE_INFINITY
    if (this.isNeighbour) return
    this.#hasKeys = false
    this.selector.restart(nowMs)
    this.prober.restart()
  }

  #select({ paths, inner, current }: PeerMetrics, nowMs: number): void {
    const { tunnel, forcedTransport } = this.#context
    const { selector } = this
    const { networks, nextHops: own } = this.#context.underlay()
    const { endpoints, offered, nextHops: peer } = this.link.heard!.message
    const addresses = endpoints.map(({ address }) => addressOf(address))
    const tunnelMtu = current?.mtu !== undefined && current.mtu < maxTunnelMtu ? current.mtu : undefined
    // The link opens before the peer's pod network has started, and carries no packets until then.
    const isStarting = isByKernel(this.transport) && this.link.heard!.sessionId !== this.link.sessionId
    const view = {
      addresses,
      paths,
      isLinked: this.link.isLinked && !isStarting,
      tunnelLink: tunnel.link,
      tunnelMtu,
      nextHops: { own, peer },
    }
    const before = { kind: selector.transport?.kind, offered: selector.offered.join() }
    const working = workingTransports(view, networks, forcedTransport)
    // Without the peer's Node there are no routes to probe, and the selector would block these transports as broken.
    if (this.#context.alwaysEncrypts || this.node === undefined)
      for (const [kind, transport] of working) if (isByKernel(transport)) working.delete(kind)
    if (!this.#context.hasVxlan) working.delete('vxlan')
    const hasPath = paths.some(({ isAlive }) => isAlive)
    this.#noteContact(hasPath, nowMs)
    selector.update(working, offered, inner?.isAlive ?? false, nowMs)
    // A new transport has to be tested, also to a neighbour that is not active.
    if (selector.transport?.kind !== before.kind) this.prober.schedule.sweep()
    const isChanged = selector.transport?.kind !== before.kind || selector.offered.join() !== before.offered
    if (isChanged && !this.isActive) this.wake('local', nowMs)
    if (hasPath) {
      this.place = senderLocationOf(directAddresses(view, networks), networks)
      this.#wasNeighbour = paths.some(({ isAlive, address }) => isAlive && this.#isOnLocalNetwork(address))
    }
    // A neighbour that is down stays one, so that its pods keep their route.
    if (selector.isWorking) this.isNeighbour = hasPath && this.#wasNeighbour
    this.isSilent = this.prober.isSilent || (this.isSilent && !hasPath && !inner?.isAlive)
  }

  /** After a lost link, the peer's messages may arrive before its pings, and before its routes are restored. */
  #noteContact(hasPath: boolean, nowMs: number): void {
    const [contact, { heard }] = [this.#contact, this.link]
    if (contact.state === 'lost' && (hasPath || heard !== contact.heard)) {
      this.selector.resume(nowMs)
      this.#contact = { state: 'resumed' }
    } else if (this.#hadPath && !hasPath && this.#lastRoute) this.#contact = { state: 'lost', heard }
    else if (contact.state === 'resumed' && !this.selector.isBeginning(nowMs)) this.#contact = { state: 'steady' }
    this.#hadPath = hasPath
  }

  #chooseRoute(nowMs: number): void {
    const selected = this.selector.transport
    this.lastSelected = selected ?? this.lastSelected
    const isResuming = this.#contact.state === 'resumed' && selected?.kind !== 'route'
    if (this.selector.isWorking && !isResuming) this.#noteRoute(selected!, nowMs)
    // The link to a killed agent looks connected until it times out. A running agent withdraws a route that has failed.
    const isUnconfirmed = selected?.kind === 'link' && this.link.heard?.message.offered.includes('route')
    const isDown = !this.selector.isWorking || isUnconfirmed || isResuming
    if (isDown && this.#lastRoute && this.#isOnLocalNetwork(formatAddress(this.#lastRoute.transport.gateway))) {
      // Nothing responds, so the neighbour's agent is down. Its kernel may still forward to its pods.
      this.transport = this.#lastRoute.transport
      return
    }
    // The link is only a stopgap until the first pings are answered, and no reason to change a route.
    if (selected === undefined || (selected.kind === 'link' && this.selector.isBeginning(nowMs))) {
      if (!this.#keepsLeftover && (selected === undefined || !isByKernel(this.transport))) this.transport = this.#parked
      return
    }
    this.#keepsLeftover = false
    this.transport = selected
    if (!isByKernel(selected)) this.#parked = selected
  }

  #noteRoute(transport: PodTransport, nowMs: number): void {
    if (!this.prober.metrics().inner?.isAlive) return
    if (transport.kind === 'route') this.#lastRoute = { transport, atMs: nowMs }
    else if (nowMs - (this.#lastRoute?.atMs ?? 0) > replacedAfterMs) this.#lastRoute = undefined
  }

  #configure(nowMs: number): void {
    const { links, tunnel, holdsEndpoints, idleAfterMs } = this.#context
    const { name, node, link, isActive, isNeighbour } = this
    const { heard, isLinked } = link
    const selected = this.selector.transport
    const [own] = heard?.message.endpoints ?? []
    const intervalMs = isNeighbour || isLinked ? heard?.message.heartbeatMs : undefined
    const isInner = isByKernel(selected) && this.prober.metrics().inner?.isAlive === true
    tunnel.setPeer({
      name,
      keys: heard?.keys,
      cidrs: node === undefined ? [] : destinationsOf(node).map(formatCidr),
      linkPath: this.#linkPath,
      endpoints: endpointsOf(link),
      inner: node && own && { address: formatAddress(testedAddress(node, selected)), port: own.port },
      isByLink: !isActive || selected?.kind !== 'tunnel',
      isNarrow: selected?.kind === 'tunnel' && (selected.mtu ?? maxTunnelMtu) < minIpv6Mtu,
      isActive,
      isNeighbour,
      isLinked,
      heartbeat: intervalMs === undefined ? undefined : { intervalMs, isInner },
    })
    const matters = () => nowMs - this.usedMs < idleAfterMs || holdsEndpoints(name)
    const heartbeatMs = isNeighbour ? heartbeatIntervalsMs[matters() ? 'fast' : 'slow'] : undefined
    const offered = this.#hasKeys ? [...this.selector.offered] : ['link' as const]
    links.announce(this.key, this.isIdle ? undefined : { offered, wakes: this.#wakes, heartbeatMs })
  }

  /** A public address counts only if the link confirms it, since a hosting provider's subnet may be metered. */
  #isOnLocalNetwork(text: string): boolean {
    const address = addressOf(text)
    if (!isPrivate(address) && !this.link.status.isLocal) return false
    return this.#context.underlay().networks.some(({ cidr }) => contains(cidr, address))
  }
}
