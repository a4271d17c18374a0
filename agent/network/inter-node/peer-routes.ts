import type { Logger } from '../../../mesh/logger/logger.ts'
import { type Address, type Cidr, formatAddress, formatCidr, hostCidr, minIpv6Mtu } from '../address/address.ts'
import { setBlackholes } from '../netlink/blackholes.ts'
import { serviceDeviceNames, tunnelName, vxlanName } from '../netlink/device-names.ts'
import { type Link, type Route, RouteNetlink, skeinRouteProtocol } from '../netlink/route.ts'
import { type VxlanNeighbour, VxlanNetlink } from '../netlink/vxlan.ts'
import { vxlanPort } from '../services/guard.ts'
import { destinationsOf, overlayHardwareAddress, overlayNextHop6, type Peer, type PodTransport } from './peer.ts'
import { readUnderlay, type Underlay } from './underlay.ts'

export interface PeerRoutesOptions {
  /** This node's address in the mesh: what its own packets to other nodes and their pods leave with. */
  nodeAddress: Address
  /** The same for the other family, once the cluster is dual stack. */
  secondaryAddress?(): string | undefined
  instance: string
  log: Logger
}

/** What VXLAN adds to each packet: outer IPv4, UDP and VXLAN headers, inner Ethernet. */
const vxlanOverheadBytes = 50
const vxlanIdentifier = 83

/** Keeps the kernel's routes to other nodes and their pods in line with the last call of `set`. */
export class PeerRoutes {
  readonly #options: PeerRoutesOptions
  readonly #netlink = new RouteNetlink()
  readonly #vxlan = new VxlanNetlink()
  readonly #neighbours = new Map<string, VxlanNeighbour>()
  /** Routes as they were when this run began, by destination. */
  readonly #left: ReadonlyMap<string, Route>
  #transports = new Map<string, PodTransport>()
  /** The overlay's device sends from whichever address leads to the peer. */
  #isOverlayFree = false

  constructor(options: PeerRoutesOptions) {
    this.#options = options
    this.#left = new Map(routesToPeers(this.#netlink).map((route) => [formatCidr(route.destination), route]))
  }

  /** The transport to each peer, by name. */
  get transports(): ReadonlyMap<string, PodTransport> {
    return this.#transports
  }

  underlay(): Underlay {
    return readUnderlay(this.#netlink, this.#sources().some(isIpv6))
  }

  /**
   * Updates the routes. Routes to a peer without a transport stay as they are. Throws NetlinkError if the kernel
   * rejects a route, and the caller should then retry later.
   */
  set(peers: Peer[], transports: ReadonlyMap<string, PodTransport>): void {
    const { log, instance } = this.#options
    const links = this.#netlink.links()
    const sources = this.#sources()
    for (const [name, transport] of transports)
      if (describe(transport) !== describe(this.#transports.get(name)))
        log.info('path to node', { node: name, way: describe(transport) })
    const isCarried = ({ address }: Cidr) => sources.some(({ length }) => length === address.length)
    setBlackholes(this.#netlink, peers.flatMap(destinationsOf).filter(isCarried))
    const present = routesToPeers(this.#netlink)
    const kept = new Set(
      peers
        .filter(({ name }) => !transports.has(name))
        .flatMap(destinationsOf)
        .map(formatCidr),
    )
    const vxlan = links.find(({ name }) => name === vxlanName(instance))?.index
    const isKept = ({ destination }: Route) => kept.has(formatCidr(destination))
    const needsOverlay =
      [...transports.values()].some(({ kind }) => kind === 'vxlan') ||
      present.some((route) => isKept(route) && route.link === vxlan)
    const overlay = needsOverlay ? this.#overlay(links, sources) : undefined
    const wanted = sources.flatMap((source) =>
      peers.flatMap((peer) => routesTo(peer, transports.get(peer.name), source, overlay)),
    )
    this.#replaceRoutes(present, [...wanted, ...present.filter(isKept)])
    if (overlay === undefined) this.#vxlan.removeLink(vxlanName(instance))
    else this.#setNeighbours(overlay, peers, transports, sources.some(isIpv6))
    this.#addSecondaryAddress(sources[1])
    this.#transports = new Map(transports)
  }

  /**
   * The transport that an earlier process's routes use for a peer. The peer may keep using it until both sides have
   * selected another. The remote address of a VXLAN route is not known.
   */
  leftoverTransport({
    nodeAddress,
  }: Peer): { kind: 'route'; gateway: Address; link: number } | { kind: 'vxlan' } | undefined {
    const name = formatAddress(nodeAddress)
    const route = this.#left.get(`${name}/${nodeAddress.length * 8}`)
    if (route?.gateway === undefined || route.link === undefined) return undefined
    const { gateway, link } = route
    return formatAddress(gateway) === name ? { kind: 'vxlan' } : { kind: 'route', gateway, link }
  }

  close(): void {
    this.#netlink.close()
    this.#vxlan.close()
  }

  /** This node's overlay addresses. A host that cannot carry the second family lacks its address, and gets no routes of it. */
  #sources(): Address[] {
    const wanted = this.#options.secondaryAddress?.()
    const secondary = wanted && this.#netlink.addresses().find(({ address }) => formatAddress(address) === wanted)
    return secondary ? [this.#options.nodeAddress, secondary.address] : [this.#options.nodeAddress]
  }

  /** Masqueraded packets get the address of the device that they leave by. */
  #addSecondaryAddress(address: Address | undefined): void {
    if (address === undefined) return
    const names = [tunnelName(this.#options.instance), vxlanName(this.#options.instance)]
    const present = this.#netlink.addresses().filter((one) => formatAddress(one.address) === formatAddress(address))
    for (const { name, index } of this.#netlink.links())
      if (names.includes(name) && !present.some(({ link }) => link === index))
        this.#netlink.addAddress({ link: index, ...hostCidr(address) })
  }

  /** Only routes of our own making are replaced or removed; that of the services is none of these. */
  #replaceRoutes(present: Route[], wanted: Route[]): void {
    const keys = new Set(wanted.map(routeKey))
    const known = new Set(present.map(routeKey))
    const destinations = new Set(wanted.map(({ destination }) => formatCidr(destination)))
    for (const route of wanted) if (!known.has(routeKey(route))) this.#netlink.replaceRoute(route)
    for (const route of present) {
      // One that leads elsewhere now was replaced above.
      if (!keys.has(routeKey(route)) && !destinations.has(formatCidr(route.destination)))
        this.#netlink.removeRoute(route)
    }
  }

  /** The overlay's device, made where it is missing. */
  #overlay(links: Link[], sources: Address[]): number {
    const { instance, nodeAddress } = this.#options
    const name = vxlanName(instance)
    const [outside] = this.underlay().networks
    if (outside === undefined) throw new Error('this node has no network over which it can reach other nodes')
    const mtu = (links.find(({ index }) => index === outside.link)?.mtu ?? 1500) - vxlanOverheadBytes
    const known = links.find((link) => link.name === name)
    if (known === undefined) {
      const hardwareAddress = overlayHardwareAddress(nodeAddress)
      this.#vxlan.addLink({ name, hardwareAddress, mtu, identifier: vxlanIdentifier, port: vxlanPort })
    } else if (!this.#isOverlayFree) {
      // Earlier releases tied it to one address, which the node may have lost, and others do not take for its own.
      this.#vxlan.forgetLocalAddress(name)
    }
    this.#isOverlayFree = true
    const link = known ?? this.#netlink.links().find((one) => one.name === name)!
    // Linux removes IPv6 from a device with a smaller MTU. The outer packets are fragmented instead.
    if (link.mtu < minIpv6Mtu && sources.some(isIpv6)) this.#netlink.setMtu(link.index, minIpv6Mtu)
    // For what leaves by it masqueraded: without it the kernel would take any address of lo, a service's too.
    this.#netlink.addAddress({ link: link.index, address: nodeAddress, prefixLength: nodeAddress.length * 8 })
    this.#netlink.setUp(link.index)
    return link.index
  }

  #setNeighbours(link: number, peers: Peer[], transports: ReadonlyMap<string, PodTransport>, hasIpv6: boolean): void {
    const wanted = new Map<string, VxlanNeighbour>()
    for (const { name, nodeAddress } of peers) {
      const transport = transports.get(name)
      if (transport?.kind !== 'vxlan') continue
      const hardwareAddress = overlayHardwareAddress(nodeAddress)
      const { remote } = transport
      for (const address of hasIpv6 ? [nodeAddress, overlayNextHop6(nodeAddress)] : [nodeAddress])
        wanted.set(`${formatAddress(address)} ${formatAddress(remote)}`, { address, hardwareAddress, remote })
    }
    for (const [key, neighbour] of this.#neighbours) {
      if (wanted.has(key)) continue
      this.#vxlan.removeNeighbour(link, neighbour)
      this.#neighbours.delete(key)
    }
    for (const [key, neighbour] of wanted) {
      this.#vxlan.setNeighbour(link, neighbour)
      this.#neighbours.set(key, neighbour)
    }
  }
}

/** Removes all routes to other nodes, and the overlay. */
export function removePeerRoutes(instance: string): void {
  const netlink = new RouteNetlink()
  const vxlan = new VxlanNetlink()
  try {
    for (const route of routesToPeers(netlink)) netlink.removeRoute(route)
    setBlackholes(netlink, [])
    vxlan.removeLink(vxlanName(instance))
  } finally {
    netlink.close()
    vxlan.close()
  }
}

function routesToPeers(netlink: RouteNetlink): Route[] {
  const [servicePrefix] = serviceDeviceNames('')
  const toServices = netlink.links().filter(({ name }) => name === 'lo' || name.startsWith(servicePrefix))
  return netlink
    .routes()
    .filter(({ protocol, link }) => protocol === skeinRouteProtocol && !toServices.some(({ index }) => index === link))
}

const isIpv6 = (address: Address): boolean => address.length === 16

/** The routes to a peer in the family of `source`. `overlay` is the VXLAN device. */
function routesTo(peer: Peer, transport: PodTransport | undefined, source: Address, overlay?: number): Route[] {
  const routes = (way: Pick<Route, 'gateway' | 'link' | 'mtu'>) =>
    destinationsOf(peer)
      .filter(({ address }) => address.length === source.length)
      .map((destination) => ({ destination, source, protocol: skeinRouteProtocol, ...way }))
  switch (transport?.kind) {
    case 'route': {
      const gateway = isIpv6(source) && !isIpv6(transport.gateway) ? transport.gateway6 : transport.gateway
      return gateway ? routes({ gateway, link: transport.link }) : []
    }
    case 'vxlan':
      return routes({ gateway: isIpv6(source) ? overlayNextHop6(peer.nodeAddress) : peer.nodeAddress, link: overlay })
    case 'tunnel': {
      const { link, mtu } = transport
      return routes({ link, mtu: mtu && isIpv6(source) ? Math.max(mtu, minIpv6Mtu) : mtu })
    }
    case 'link':
      return routes({ link: transport.link })
    default:
      return []
  }
}

const routeKey = ({ destination, gateway, link, mtu }: Route): string =>
  `${formatCidr(destination)} ${gateway && formatAddress(gateway)} ${link} ${mtu}`

/** Describes a transport for display, for example `route via 192.168.1.7`. */
export function describe(transport: PodTransport | undefined): string {
  switch (transport?.kind) {
    case 'route':
      return `route via ${formatAddress(transport.gateway)}`
    case 'vxlan':
      return `VXLAN to ${formatAddress(transport.remote)}`
    case 'tunnel':
    case 'link':
      return transport.kind
    default:
      return 'none'
  }
}
