/** How this host reaches a router, and which of its destinations no BGP route may capture. Pure. */
import {
  addressOf,
  type Cidr,
  contains,
  type Family,
  familyOf,
  formatAddress,
  formatCidr,
  parseCidr,
} from '../../../../network/address/address.ts'
import { isAssignable } from '../../../../network/address/private.ts'
import { type LinkAddress, type Route, skeinRouteProtocol } from '../../../../network/netlink/route.ts'
import type { PeerSettings } from '../model/plan.ts'

export interface HostNetwork {
  routes: Route[]
  addresses: LinkAddress[]
  /** Temporary and deprecated IPv6 addresses. The kernel lists the newest first, but a router knows the stable one. */
  transientAddresses?: string[]
}

export interface Path {
  isDirect: boolean
  /** This node's addresses on the way to the router: the source of the session, and the next hops of its routes. */
  own: Partial<Record<Family, string>>
}

/** RTPROT_BIRD. */
const birdRouteProtocol = 12

const networkOf = (address: LinkAddress): Cidr => parseCidr(formatCidr(address))
const hostRoutes = ({ routes }: HostNetwork): Route[] =>
  routes.filter(({ protocol }) => protocol !== birdRouteProtocol && protocol !== skeinRouteProtocol)

/**
 * Returns a sentence if there can be no session. The addresses of `previous` are kept while the host has them, because another
 * source address would restart the session.
 */
export function pathTo(peer: PeerSettings, host: HostNetwork, previous?: Path): Path | string {
  const target = addressOf(peer.address)
  const rank = ({ address }: LinkAddress) => (host.transientAddresses?.includes(formatAddress(address)) ? 1 : 0)
  const usable = host.addresses
    .filter(({ address }) => isAssignable(address))
    .sort((one, other) => rank(one) - rank(other))
  const find = (text: string | undefined, among = usable) =>
    among.find(({ address }) => formatAddress(address) === text)
  if (find(peer.address)) return `${peer.address} is the node's own address: set peerAddress to the router's`
  if (peer.source && !find(peer.source))
    return `the node does not have the sourceAddress ${peer.source}: remove it, or select one node with nodeSelectors`
  const adjacent = usable.filter((own) => contains(networkOf(own), target))
  const isDirect = adjacent.length > 0 && !peer.isMultihop
  if (!isDirect && !peer.isMultihop && peer.remoteAsn !== peer.localAsn)
    return `${peer.address} is not on a network of the node: correct peerAddress, or set nodeSelectors or ebgpMultiHop`
  if (!isDirect && (peer.bfd?.hasMinimumTtl || peer.imports.length > 0))
    return `${peer.address} is not on a network of the node: minimumTtl and importing routes need a directly connected router`
  const [route] = hostRoutes(host)
    .filter(({ destination }) => contains(destination, target))
    .sort((one, other) => other.destination.prefixLength - one.destination.prefixLength)
  const onLink = usable.filter(({ link }) => link === (adjacent[0] ?? route)?.link)
  const own: Path['own'] = {}
  for (const family of ['IPv4', 'IPv6'] as const) {
    const candidates = (family === familyOf(target) && isDirect ? adjacent : onLink).filter(
      ({ address }) => familyOf(address) === family,
    )
    const chosen = find(previous?.own[family], candidates) ?? candidates[0]
    if (chosen) own[family] = formatAddress(chosen.address)
  }
  const source = peer.source ?? (!isDirect && route?.source ? formatAddress(route.source) : own[familyOf(target)])
  if (source === undefined) return `the node has no route to ${peer.address}: add one, or set sourceAddress`
  return { isDirect, own: { ...own, [familyOf(target)]: source } }
}

export const gatewaysOf = (host: HostNetwork): string[] =>
  hostRoutes(host).flatMap(({ gateway }) => (gateway ? formatAddress(gateway) : []))

/** The host's own networks, and everything that it has a specific route to. */
export const reachedNetworks = (host: HostNetwork): Cidr[] =>
  [...host.addresses.map(networkOf), ...hostRoutes(host).map(({ destination }) => destination)].filter(
    ({ prefixLength }) => prefixLength > 0,
  )
