import { type Address, contains, formatAddress, parseAddress } from '../../../network/address/address.ts'
import type { Station } from '../../../network/ethernet/neighbour-frames.ts'
import { isSkeinDevice } from '../../../network/netlink/device-names.ts'
import { type Link, type LinkAddress, type Route, skeinRouteProtocol } from '../../../network/netlink/route.ts'

export interface HostNetwork {
  links: Link[]
  routes: Route[]
  addresses: LinkAddress[]
}

/** One ARP request or neighbour solicitation. */
export interface Probe {
  device: number
  own: Station
  target: Address
}

export interface NeighbourProbes {
  neighbour: Probe
  witnesses: Probe[]
}

/** Further witnesses are not asked. */
const maxWitnesses = 20

/**
 * Undefined if the address is not on an Ethernet network of this host, where a missing response would mean nothing.
 * @param witnesses addresses to ask besides the gateways; those on other interfaces are left out
 */
export function planProbes(
  address: string,
  witnesses: readonly string[],
  host: HostNetwork,
): NeighbourProbes | undefined {
  const neighbour = probeOf(address, host)
  if (!neighbour) return undefined
  const sameDevice = { ...host, links: host.links.filter(({ index }) => index === neighbour.device) }
  const gateways = host.routes.flatMap(({ gateway, protocol }) =>
    gateway && protocol !== skeinRouteProtocol ? formatAddress(gateway) : [],
  )
  const others = [...new Set([...gateways, ...witnesses])].filter((other) => other !== address)
  return { neighbour, witnesses: others.flatMap((other) => probeOf(other, sameDevice) ?? []).slice(0, maxWitnesses) }
}

function probeOf(text: string, { links, routes, addresses }: HostNetwork): Probe | undefined {
  const target = parseAddress(text)
  if (!target) return undefined
  const [route] = routes
    .filter(({ destination, link }) => contains(destination, target) && links.some(({ index }) => index === link))
    .sort((one, other) => other.destination.prefixLength - one.destination.prefixLength)
  const device = links.find(({ index }) => index === route?.link)
  if (!route || route.gateway || !device?.ethernet || isSkeinDevice(device.name)) return undefined
  const own = addresses.find(({ link, address }) => link === device.index && contains(route.destination, address))
  const hardware = Buffer.from(device.ethernet.hardware, 'hex')
  return own && { device: device.index, own: { hardware, address: own.address }, target }
}
