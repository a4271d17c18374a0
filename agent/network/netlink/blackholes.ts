/**
 * The tunnel's routes vanish with the agent, and packets for other nodes would then follow the default route unencrypted. So each
 * route to a node has a blackhole behind it. One blackhole for the whole cluster range would hide more of an overlapping network.
 */
import { type Cidr, formatCidr, overlaps } from '../address/address.ts'
import { type Route, type RouteNetlink, skeinRouteProtocol } from './route.ts'

const blackhole = (destination: Cidr): Route => ({ destination, protocol: skeinRouteProtocol, isBlackhole: true })

const blackholesOf = (netlink: RouteNetlink): Cidr[] =>
  netlink
    .routes('blackhole')
    .flatMap(({ protocol, destination }) => (protocol === skeinRouteProtocol ? [destination] : []))

/** Replaces Skein's blackholes. Throws NetlinkError. */
export function setBlackholes(netlink: RouteNetlink, destinations: readonly Cidr[]): void {
  const missing = new Map(destinations.map((one) => [formatCidr(one), one]))
  for (const present of blackholesOf(netlink))
    if (!missing.delete(formatCidr(present))) netlink.removeRoute(blackhole(present))
  for (const destination of missing.values()) netlink.replaceRoute(blackhole(destination))
}

/** For a pod network that cannot start: an earlier run's blackholes must not cut the node off from its local network. */
export function uncoverLocalNetworks(netlink: RouteNetlink): void {
  const local = netlink
    .routes()
    .filter(
      ({ gateway, protocol, destination }) =>
        !gateway && protocol !== skeinRouteProtocol && destination.prefixLength > 0,
    )
  setBlackholes(
    netlink,
    blackholesOf(netlink).filter((one) => !local.some(({ destination }) => overlaps(one, destination))),
  )
}
