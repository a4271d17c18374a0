import { backoffMs } from '../../../mesh/clock/backoff.ts'
import { type Address, addressOf, contains, formatAddress } from '../address/address.ts'
import { isPrivate } from '../address/private.ts'
import type { PathMetrics } from '../tunnel/peer-prober.ts'
import { type LocalNetwork, overlayAddressesOf, type Peer, type PodTransport, type TransportKind } from './peer.ts'

/** Best first. */
export const transportKinds: readonly TransportKind[] = ['route', 'vxlan', 'tunnel', 'link']

/** What is known of a peer at one moment. */
export interface PeerView {
  /** The addresses that the peer reports for its own networks. */
  addresses: Address[]
  /** Results of the tunnel's pings. */
  paths: PathMetrics[]
  /** The link to it is up. */
  isLinked: boolean
  /** The tunnel's device. */
  tunnelLink: number
  /** The tunnel's MTU towards this peer, if it is lower than the device's. */
  tunnelMtu?: number
  /** The IPv6 next hops that each end announces. See `NetworkMessage`. */
  nextHops?: { own?: Record<string, string>; peer?: Record<string, string> }
}

/**
 * The peer's private addresses that are reached without NAT: the peer replies from that address and sees this node at
 * one of its own private addresses. Traffic over the internet is always encrypted, so public addresses do not count.
 * Replies report no observed IPv6 address, so an IPv6 address counts if it is on one of this node's networks.
 */
export function directAddresses({ addresses, paths }: PeerView, networks: LocalNetwork[]): Address[] {
  const own = new Set(networks.flatMap(({ address }) => (isPrivate(address) ? [formatAddress(address)] : [])))
  return addresses.filter((address) => {
    const text = formatAddress(address)
    const isDirect = ({ observed }: PathMetrics) =>
      address.length === 4 ? own.has(observed?.address ?? '') : networks.some(({ cidr }) => contains(cidr, address))
    const isSeen = (path: PathMetrics) => path.isAlive && path.address === text && isDirect(path)
    return isPrivate(address) && paths.some(isSeen)
  })
}

/** The transports that work towards a peer now. A route needs a shared network, and VXLAN needs a path without NAT. */
export function workingTransports(
  view: PeerView,
  networks: LocalNetwork[],
  forced?: TransportKind,
): Map<TransportKind, PodTransport> {
  const { paths, isLinked, tunnelLink, tunnelMtu } = view
  const transports = new Map<TransportKind, PodTransport>()
  for (const gateway of directAddresses(view, networks)) {
    const text = formatAddress(gateway)
    const network = networks.find(({ cidr, address }) => contains(cidr, gateway) && formatAddress(address) !== text)
    const route = network && routeVia(gateway, network, view)
    if (route !== undefined && !transports.has('route')) transports.set('route', route)
    if (gateway.length === 4 && !transports.has('vxlan')) transports.set('vxlan', { kind: 'vxlan', remote: gateway })
  }
  if (paths.some(({ isAlive }) => isAlive))
    transports.set('tunnel', { kind: 'tunnel', link: tunnelLink, mtu: tunnelMtu })
  if (isLinked) transports.set('link', { kind: 'link', link: tunnelLink })
  for (const kind of transports.keys()) if (forced !== undefined && kind !== forced) transports.delete(kind)
  return transports
}

/** Undefined if the pods of both nodes have IPv6, and a device on this network has it disabled. */
function routeVia(gateway: Address, { link, address }: LocalNetwork, view: PeerView): PodTransport | undefined {
  const { own, peer } = view.nextHops ?? {}
  if (gateway.length === 16 || !own || !peer) return { kind: 'route', gateway, link }
  const nextHop = own[formatAddress(address)] && peer[formatAddress(gateway)]
  return nextHop ? { kind: 'route', gateway, gateway6: addressOf(nextHop), link } : undefined
}

const hasGateway6 = (transport: PodTransport | undefined): boolean =>
  transport?.kind === 'route' && transport.gateway6 !== undefined

/**
 * The overlay address whose pings test the selected transport. A route over an IPv4 network is tested with IPv6, which
 * such a network may drop. The other transports carry both families alike.
 */
export function testedAddress(peer: Peer, transport: PodTransport | undefined): Address {
  const ipv6 = overlayAddressesOf(peer).find(({ length }) => length === 16)
  return (hasGateway6(transport) && ipv6) || peer.nodeAddress
}

/**
 * A transport must work for this long before traffic is moved to it from a working one. The time doubles with each
 * failure.
 */
const [settleMs, maxSettleMs] = [3000, 5 * 60_000]
/** During this time after the start, every working transport is offered at once. */
const beginningMs = 3000
/** After a transport has been in use for this long, its earlier failures are forgotten. */
const trustedMs = 60_000
/**
 * The time that a newly selected transport has to carry its first probe, and the silence that is tolerated afterwards.
 */
const [firstProbeMs, silenceMs] = [1500, 500]
const barredBackoff = { firstMs: 10_000, maxMs: 320_000 }
/** A busy peer can also lose the probes on every transport, so that verdict is tested again after these pauses before it stays. */
const retestAfterMs = [10_000, 30_000]

/**
 * Selects the transport to one peer: the best one that both sides offer. A transport is offered after it has worked for
 * a while, or at once if no other works. Pure: the caller passes the time.
 */
export class TransportSelector {
  #beginMs: number
  readonly #workingSince = new Map<TransportKind, number>()
  readonly #failures = new Map<TransportKind, number>()
  #working: ReadonlyMap<TransportKind, PodTransport> = new Map()
  #offered: TransportKind[] = []
  #kind: TransportKind | undefined
  #kindSince = 0
  #carriedMs = 0
  readonly #blockedUntil = new Map<TransportKind, number>()
  /** Set when probes get no reply on any transport, so that their loss says nothing about the selected one. */
  #ignored: { untilMs: number; count: number } | undefined
  /** The selected transport, as it was when it last worked. */
  #transport: PodTransport | undefined

  constructor(nowMs: number) {
    this.#beginMs = nowMs
  }

  /** Starts again without a transport, for a peer that was idle. Failures and blocked transports are remembered. */
  restart(nowMs: number): void {
    this.#beginMs = nowMs
    this.#workingSince.clear()
    this.#working = new Map()
    this.#offered = []
    this.#kind = undefined
    this.#transport = undefined
    this.#ignored = undefined
  }

  /**
   * The peer responds again after a silence on all paths, which was no fault of any transport. Each is offered as soon
   * as it works, and none is blocked before the first seconds are over.
   */
  resume(nowMs: number): void {
    this.#beginMs = nowMs
    this.#carriedMs = nowMs + beginningMs
  }

  /** True during the first seconds, in which every working transport is offered at once. */
  isBeginning(nowMs: number): boolean {
    return nowMs - this.#beginMs < beginningMs
  }

  /** The transports that this side offers to the peer. */
  get offered(): readonly TransportKind[] {
    return this.#offered
  }

  /** The selected transport. It stays selected while no transport works. */
  get transport(): PodTransport | undefined {
    return this.#transport
  }

  /** Whether the selected transport works. */
  get isWorking(): boolean {
    return this.#kind !== undefined && this.#working.has(this.#kind)
  }

  /**
   * Updates the selection from the working transports, the peer's offers, and whether probes over the selected
   * transport get replies. Probes matter because a route can exist and still drop pod packets (some clouds accept only
   * node addresses), and a firewall can block VXLAN.
   */
  update(
    seen: ReadonlyMap<TransportKind, PodTransport>,
    peerOffers: readonly TransportKind[],
    isCarrying: boolean,
    nowMs: number,
  ): void {
    this.#judge(seen, isCarrying, nowMs)
    const working = new Map([...seen].filter(([kind]) => nowMs >= (this.#blockedUntil.get(kind) ?? 0)))
    this.#note(working, nowMs)
    const isSettled = (kind: TransportKind) => nowMs - this.#workingSince.get(kind)! >= this.#settleMsOf(kind)
    const isBeginning = this.isBeginning(nowMs)
    const offered = transportKinds.filter(
      (kind) => working.has(kind) && (isBeginning || kind === this.#kind || isSettled(kind)),
    )
    this.#offered = offered.length > 0 ? offered : transportKinds.filter((kind) => working.has(kind))
    const best = this.#offered.find((kind) => peerOffers.includes(kind))
    if (best !== undefined && best !== this.#kind) {
      this.#kind = best
      this.#kindSince = nowMs
    }
    const transport = this.#kind && working.get(this.#kind)
    if (transport === undefined) return
    // The route is now tested with the other family, so it gets the time of a newly selected transport.
    if (hasGateway6(transport) !== hasGateway6(this.#transport)) this.#kindSince = nowMs
    this.#transport = transport
  }

  /** Temporarily blocks a transport that looks healthy but carries no probes. The time doubles with each failure. */
  #judge(seen: ReadonlyMap<TransportKind, PodTransport>, isCarrying: boolean, nowMs: number): void {
    if (isCarrying) {
      this.#carriedMs = nowMs
      this.#ignored = undefined
    }
    const kind = this.#kind
    const { untilMs = Number.NEGATIVE_INFINITY, count = 0 } = this.#ignored ?? {}
    if (kind === undefined || isCarrying || nowMs < untilMs || !seen.has(kind)) return
    if (nowMs - Math.max(this.#kindSince + firstProbeMs, this.#carriedMs) <= silenceMs) return
    if (kind === 'route' || kind === 'vxlan') {
      this.#blockedUntil.set(kind, nowMs + backoffMs(barredBackoff, (this.#failures.get(kind) ?? 0) + 1))
      return
    }
    this.#ignored = { untilMs: nowMs + (retestAfterMs[count] ?? Number.POSITIVE_INFINITY), count: count + 1 }
    this.#blockedUntil.clear()
  }

  #note(working: ReadonlyMap<TransportKind, PodTransport>, nowMs: number): void {
    for (const kind of transportKinds) {
      if (working.has(kind)) {
        if (!this.#workingSince.has(kind)) this.#workingSince.set(kind, nowMs)
        continue
      }
      if (!this.#workingSince.delete(kind) || kind !== this.#kind) continue
      const before = nowMs - this.#kindSince >= trustedMs ? 0 : (this.#failures.get(kind) ?? 0)
      this.#failures.set(kind, before + 1)
    }
    this.#working = working
  }

  #settleMsOf(kind: TransportKind): number {
    return backoffMs({ firstMs: settleMs, maxMs: maxSettleMs }, this.#failures.get(kind) || 1)
  }
}
