import { addressOf, contains, formatAddress, formatCidr } from '../../../../network/address/address.ts'
import { isAssignable } from '../../../../network/address/private.ts'
import { isSkeinDevice } from '../../../../network/netlink/device-names.ts'
import { type Link, type LinkAddress, type Route, skeinRouteProtocol } from '../../../../network/netlink/route.ts'
import type { Candidacy } from './election.ts'

export interface HostNetwork {
  links: Link[]
  routes: Route[]
  addresses: LinkAddress[]
}

/** Without `devices`, the interface on the address's network is used. */
export type DeviceCandidacy = Candidacy & { devices?: string[] }

export interface DeviceCandidacies {
  index: number
  name: string
  hardware: string
  wishes: Candidacy[]
}

const canAnnounce = ({ name, ethernet }: Link): boolean => ethernet?.hasCarrier === true && !isSkeinDevice(name)

/** The networks that this host is on, the narrowest first. A route to a single address is a pod's. */
function localRoutes({ links, routes }: HostNetwork): Route[] {
  const usable = new Set(links.filter(canAnnounce).map(({ index }) => index))
  return routes
    .filter(
      ({ gateway, link, protocol }) => gateway === undefined && usable.has(link!) && protocol !== skeinRouteProtocol,
    )
    .filter(({ destination: { address, prefixLength } }) => isAssignable(address) && prefixLength < address.length * 8)
    .sort((one, other) => other.destination.prefixLength - one.destination.prefixLength)
}

export const localNetworks = (host: HostNetwork): string[] =>
  [...new Set(localRoutes(host).map(({ destination }) => formatCidr(destination)))].sort()

/** The addresses of known routers and of this node, with their owners. Announcing one would cut the site off. */
export function takenAddresses({ links, routes, addresses }: HostNetwork): Map<string, string> {
  const loopback = links.find(({ name }) => name === 'lo')?.index
  const taken = new Map<string, string>()
  for (const { gateway } of routes) if (gateway) taken.set(formatAddress(gateway), 'a router')
  for (const { link, address } of addresses) if (link !== loopback) taken.set(formatAddress(address), 'a node')
  return taken
}

/** Decides on which interfaces to bid for each address. An address of another site gets none. */
export function assignToDevices(wishes: readonly DeviceCandidacy[], host: HostNetwork): DeviceCandidacies[] {
  const routes = localRoutes(host)
  const linkTo = (address: string) => routes.find(({ destination }) => contains(destination, addressOf(address)))?.link
  const placed = wishes.map(({ devices, ...wish }) => ({ wish, devices, link: linkTo(wish.address) }))
  return host.links.filter(canAnnounce).flatMap(({ index, name, ethernet }) => {
    const here = placed.filter(({ devices, link }) => devices?.includes(name) ?? link === index)
    return here.length === 0 ? [] : { index, name, hardware: ethernet!.hardware, wishes: here.map(({ wish }) => wish) }
  })
}
