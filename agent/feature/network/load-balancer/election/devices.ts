import {
  addressOf,
  contains,
  familyOfText,
  formatAddress,
  formatCidr,
  ofFamily,
} from '../../../../network/address/address.ts'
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
  /** See `Bidder.nextHops`. */
  nextHops: string[]
  /** A router on this interface's network. */
  router?: string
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

/**
 * Decides on which interfaces to bid for each address. An address of another site gets none.
 *
 * An interface that has lost its carrier or its network keeps following its `previous` addresses, so that its connections
 * can continue when the link and its DHCP lease return. With a carrier but without the network, it cannot serve them.
 */
export function assignToDevices(
  wishes: readonly DeviceCandidacy[],
  host: HostNetwork,
  previous: readonly DeviceCandidacies[] = [],
): DeviceCandidacies[] {
  const routes = localRoutes(host)
  const linkTo = (address: string) => routes.find(({ destination }) => contains(destination, addressOf(address)))?.link
  const placed = wishes.map(({ devices, ...wish }) => ({ wish, devices, link: linkTo(wish.address) }))
  return host.links.flatMap((device): DeviceCandidacies | [] => {
    const { index, name, ethernet } = device
    const before = previous.find((one) => one.index === index && one.hardware === ethernet?.hardware)
    const had = new Set(before?.wishes.map(({ address }) => address))
    const here = placed.flatMap(({ wish, devices, link }): Candidacy | [] => {
      if (canAnnounce(device) && (devices?.includes(name) ?? link === index)) return wish
      if (link !== undefined || !had.has(wish.address)) return []
      return canAnnounce(device) ? { ...wish, canServe: false } : wish
    })
    if (here.length === 0) return []
    const { nextHops, router } = hopsOf(index, host)
    const missing = before?.nextHops.filter((hop) => ofFamily(nextHops, familyOfText(hop)).length === 0) ?? []
    return { index, name, hardware: ethernet!.hardware, wishes: here, nextHops: [...nextHops, ...missing], router }
  })
}

function hopsOf(index: number, { addresses, routes }: HostNetwork): Pick<DeviceCandidacies, 'nextHops' | 'router'> {
  const own = addresses.filter(({ link, isTentative }) => link === index && !isTentative).map(({ address }) => address)
  // A link-local address does not change with the provider's prefix.
  const six =
    own.find((address) => address.length === 16 && address[0] === 0xfe) ?? own.find(({ length }) => length === 16)
  const nextHops = [own.find(({ length }) => length === 4), six].flatMap((one) => (one ? formatAddress(one) : []))
  const router = routes.find(
    ({ link, gateway, protocol }) => link === index && gateway && protocol !== skeinRouteProtocol,
  )
  return { nextHops, router: router && formatAddress(router.gateway!) }
}
