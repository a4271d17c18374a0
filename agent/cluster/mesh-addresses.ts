import { type Address, type Cidr, contains, parseAddress, parseCidr } from '../network/address/address.ts'
import { type Route, RouteNetlink, skeinRouteProtocol } from '../network/netlink/route.ts'
import type { ClusterSettings } from './assignment/node-assignment.ts'

type Ranges = Pick<ClusterSettings, 'clusterCidr' | 'serviceCidr' | 'nodeCidr'>
type KnownRoute = Pick<Route, 'destination' | 'protocol' | 'gateway'>

/** So long a table of routes is believed. */
const routesAgeMs = 1000
/** Hosts whose address was looked at; all are forgotten when there are more. */
const maxJudged = 4096

/**
 * Tells addresses of the mesh itself: its nodes', its pods' and its services'. Who is reached there is reached by the links
 * between nodes, so a link must never go that way: it would carry itself.
 */
export class MeshAddresses {
  readonly #ranges: Cidr[]
  readonly #readRoutes: () => KnownRoute[]
  readonly #monotonicMs: () => number
  /** The address where it lies in a range of the cluster. */
  readonly #judged = new Map<string, Address | undefined>()
  #routes: KnownRoute[] = []
  #readAtMs = Number.NEGATIVE_INFINITY

  /** Throws RangeError for what is no range. */
  constructor(
    { clusterCidr, serviceCidr, nodeCidr }: Ranges,
    readRoutes = hostRoutes,
    monotonicMs = () => performance.now(),
  ) {
    this.#ranges = [clusterCidr, serviceCidr, nodeCidr].map(parseCidr)
    this.#readRoutes = readRoutes
    this.#monotonicMs = monotonicMs
  }

  /** Cheap for all other addresses: it is asked for each datagram. False for a name. */
  readonly has = (host: string): boolean => {
    const address = this.#inRange(host)
    if (address === undefined) return false
    const nowMs = this.#monotonicMs()
    if (nowMs - this.#readAtMs >= routesAgeMs) {
      this.#routes = this.#readRoutes()
      this.#readAtMs = nowMs
    }
    return leadsInside(address, this.#routes)
  }

  #inRange(host: string): Address | undefined {
    if (this.#judged.has(host)) return this.#judged.get(host)
    const address = unmapped(parseAddress(host))
    const inRange = address && this.#ranges.some((range) => contains(range, address)) ? address : undefined
    if (this.#judged.size >= maxJudged) this.#judged.clear()
    this.#judged.set(host, inRange)
    return inRange
  }
}

const mapped = parseCidr('::ffff:0:0/96')

/** The IPv4 address in an IPv6 one that stands for it. */
function unmapped(address: Address | undefined): Address | undefined {
  return address && contains(mapped, address) ? address.subarray(12) : address
}

/**
 * Of an address in one of the cluster's ranges. A network of the host's own may be wider than the range and have servers at
 * such addresses: they are outside as long as the route to that network is the one that leads to them.
 */
function leadsInside(address: Address, routes: readonly KnownRoute[]): boolean {
  let best: KnownRoute | undefined
  for (const route of routes) {
    const isCloser = best === undefined || route.destination.prefixLength > best.destination.prefixLength
    if (isCloser && contains(route.destination, address)) best = route
  }
  if (best === undefined || best.destination.prefixLength === 0) return true
  // One address, reached directly: a pod of this node, by its device.
  const isPod = best.destination.prefixLength === address.length * 8 && best.gateway === undefined
  return isPod || best.protocol === skeinRouteProtocol
}

/** None where the kernel does not tell: then the range alone decides. */
function hostRoutes(): KnownRoute[] {
  try {
    const netlink = new RouteNetlink()
    try {
      return netlink.routes()
    } finally {
      netlink.close()
    }
  } catch {
    return []
  }
}
