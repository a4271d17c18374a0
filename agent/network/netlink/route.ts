import { type Address, type Cidr, familyOf, formatAddress, formatCidr } from '../address/address.ts'
import type { openSocket } from './libc.ts'
import {
  type Attributes,
  concatenate,
  decodeAttributes,
  encodeAttributes,
  findAttribute,
  flags,
  nested,
  readText,
  readUint32,
  text,
  uint32,
} from './message.ts'
import { errnos, families, NetlinkError, NetlinkSocket } from './socket.ts'

/** A route of the main table. */
export interface Route {
  destination: Cidr
  /** Next hop; absent for what is reached directly. An IPv4 route may have an IPv6 next hop. */
  gateway?: Address
  /** Index of the device. */
  link?: number
  /** Source address chosen for connections of the host's own. */
  source?: Address
  /** rtnetlink's `protocol`: who made the route. */
  protocol: number
  mtu?: number
  /** Drops packets. It has the lowest priority, so it applies only while no other route has the same destination. */
  isBlackhole?: boolean
}

export interface LinkAddress {
  link: number
  address: Address
  prefixLength: number
  /** Set while IPv6 duplicate address detection has not passed. */
  isTentative?: boolean
}

export interface Link {
  index: number
  name: string
  mtu: number
  isUp: boolean
  /** The driver of a virtual device, such as `veth` or `wireguard`. */
  kind?: string
  /** Of a device whose neighbours are found by ARP; its own address in hex. */
  ethernet?: { hardware: string; hasCarrier: boolean }
}

/** `protocol` of the routes that Skein makes: how it knows its own again (values from 5 on are free for daemons). */
export const skeinRouteProtocol = 83
/** What `ip route add` and the CNI plugin use. Routes with Skein's own number would be taken for routes to other nodes. */
export const bootProtocol = 3

const messageTypes = {
  newLink: 16,
  deleteLink: 17,
  getLink: 18,
  newAddress: 20,
  deleteAddress: 21,
  getAddress: 22,
  newRoute: 24,
  deleteRoute: 25,
  getRoute: 26,
}
const addressAttributes = { address: 1, local: 2, lifetimes: 6, flags: 8 }
const routeAttributes = {
  destination: 1,
  outputLink: 4,
  gateway: 5,
  priority: 6,
  preferredSource: 7,
  metrics: 8,
  table: 15,
  via: 18,
}
const [lockMetric, mtuMetric] = [1, 2]
const linkAttributes = { hardware: 1, name: 3, mtu: 4, info: 18, namespace: 28 }
const linkKindAttribute = 1
const tentativeFlag = 0x40
const routeTypes = { unicast: 1, blackhole: 6 }
const lowestPriority = 2 ** 31 - 1
const mainTable = 254
const scopes = { universe: 0, link: 253 }

const familyNumber = (address: Address): number => (familyOf(address) === 'IPv4' ? 2 : 10)

/** Links, addresses and routes of this network namespace, by rtnetlink(7). Calls are synchronous and short. */
export class RouteNetlink {
  readonly #socket: NetlinkSocket

  /** `open` may open the socket in another network namespace. */
  constructor(open?: typeof openSocket) {
    this.#socket = new NetlinkSocket(families.route, open)
  }

  links(): Link[] {
    const body = new Uint8Array(16)
    return this.#socket.request('list links', messageTypes.getLink, flags.dump, body).flatMap((message) => {
      if (message.type !== messageTypes.newLink) return []
      const attributes = decodeAttributes(message.body.subarray(16))
      const kind = findAttribute(attributes.get(linkAttributes.info), linkKindAttribute)
      return {
        index: readUint32(message.body.subarray(4)),
        name: readText(attributes.get(linkAttributes.name) ?? new Uint8Array()),
        mtu: readUint32(attributes.get(linkAttributes.mtu) ?? new Uint8Array(4)),
        isUp: (readUint32(message.body.subarray(8)) & 1) === 1,
        kind: kind && readText(kind),
        ethernet: ethernetOf(message.body, attributes.get(linkAttributes.hardware)),
      }
    })
  }

  /** Makes a veth pair whose other end is in the network namespace of a descriptor, or else in this one. */
  addVeth(own: { name: string; hardwareAddress: Uint8Array }, other: { name: string; namespace?: number }): void {
    const [data, peer] = [2, 1]
    const linkBody = (attributes: Attributes) => concatenate(new Uint8Array(16), encodeAttributes(attributes))
    const place: Attributes = other.namespace === undefined ? [] : [[linkAttributes.namespace, uint32(other.namespace)]]
    const otherEnd = linkBody([[linkAttributes.name, text(other.name)], ...place])
    const info = encodeAttributes([
      [linkKindAttribute, text('veth')],
      [data | nested, encodeAttributes([[peer, otherEnd]])],
    ])
    const body = linkBody([
      [linkAttributes.name, text(own.name)],
      [linkAttributes.hardware, own.hardwareAddress],
      [linkAttributes.info | nested, info],
    ])
    this.#socket.request(`create device ${own.name}`, messageTypes.newLink, flags.create | flags.exclusive, body)
  }

  /** Removes a device, with its routes and neighbours; one that is not there is fine. */
  removeLink(name: string): void {
    const body = concatenate(new Uint8Array(16), encodeAttributes([[linkAttributes.name, text(name)]]))
    ignoring([errnos.ENODEV], () => this.#socket.request(`remove device ${name}`, messageTypes.deleteLink, 0, body))
  }

  /** Sets a link up. */
  setUp(link: number): void {
    this.#socket.request(
      'set link up',
      messageTypes.newLink,
      0,
      concatenate(new Uint8Array(4), uint32(link), uint32(1), uint32(1)),
    )
  }

  setMtu(link: number, mtu: number): void {
    const body = concatenate(new Uint8Array(4), uint32(link), new Uint8Array(8))
    const attributes = encodeAttributes([[linkAttributes.mtu, uint32(mtu)]])
    this.#socket.request('set MTU', messageTypes.newLink, 0, concatenate(body, attributes))
  }

  addresses(): LinkAddress[] {
    return this.#socket
      .request('list addresses', messageTypes.getAddress, flags.dump, new Uint8Array(8))
      .flatMap((message) => {
        if (message.type !== messageTypes.newAddress) return []
        const attributes = decodeAttributes(message.body.subarray(8))
        const address = attributes.get(addressAttributes.local) ?? attributes.get(addressAttributes.address)
        if (address === undefined) return []
        const found = { link: readUint32(message.body.subarray(4)), address, prefixLength: message.body[1]! }
        return message.body[2]! & tentativeFlag ? { ...found, isTentative: true } : found
      })
  }

  /** Adds an address to a link; one that is there already is fine. */
  addAddress(address: LinkAddress): void {
    const what = `add address ${formatAddress(address.address)}/${address.prefixLength}`
    const [noDad, noPrefixRoute] = [0x2, 0x200]
    // A single IPv6 address then behaves like an IPv4 one: usable at once, and without a route in the main table.
    const more: Attributes =
      address.prefixLength === 128 ? [[addressAttributes.flags, uint32(noDad | noPrefixRoute)]] : []
    const body = concatenate(addressBody(address), encodeAttributes(more))
    this.#socket.request(what, messageTypes.newAddress, flags.create | flags.replace, body)
  }

  /** Adds or prolongs an IPv6 address that goes by itself, and that the host begins no connections from. */
  lendAddress(address: LinkAddress, lifetimeSeconds: number): void {
    const usableAtOnce = 2
    const more = encodeAttributes([
      [addressAttributes.lifetimes, concatenate(uint32(0), uint32(lifetimeSeconds), new Uint8Array(8))],
      [addressAttributes.flags, uint32(usableAtOnce)],
    ])
    const body = concatenate(addressBody(address), more)
    this.#socket.request('add address', messageTypes.newAddress, flags.create | flags.replace, body)
  }

  /** Removes an address from a link; one that is not there is fine. */
  removeAddress(address: LinkAddress): void {
    const what = `remove address ${formatAddress(address.address)}/${address.prefixLength}`
    ignoring([errnos.EADDRNOTAVAIL, errnos.ENODEV], () =>
      this.#socket.request(what, messageTypes.deleteAddress, 0, addressBody(address)),
    )
  }

  /** Routes of the main table, without what the kernel remembers of single paths (their MTU). */
  routes(type: keyof typeof routeTypes = 'unicast'): Route[] {
    return this.#socket
      .request('list routes', messageTypes.getRoute, flags.dump, new Uint8Array(12))
      .flatMap((message) => {
        const body = message.body
        const attributes = decodeAttributes(body.subarray(12))
        const table = attributes.has(routeAttributes.table)
          ? readUint32(attributes.get(routeAttributes.table)!)
          : body[4]!
        const cloned = 0x200
        const isCloned = (readUint32(body.subarray(8)) & cloned) !== 0
        if (message.type !== messageTypes.newRoute || table !== mainTable || body[7] !== routeTypes[type] || isCloned)
          return []
        const any = new Uint8Array(body[0] === 2 ? 4 : 16)
        const link = attributes.get(routeAttributes.outputLink)
        const metrics = attributes.get(routeAttributes.metrics)
        const mtu = metrics && decodeAttributes(metrics).get(mtuMetric)
        return {
          destination: { address: attributes.get(routeAttributes.destination) ?? any, prefixLength: body[1]! },
          gateway: attributes.get(routeAttributes.gateway) ?? attributes.get(routeAttributes.via)?.subarray(2),
          link: link && readUint32(link),
          source: attributes.get(routeAttributes.preferredSource),
          protocol: body[5]!,
          mtu: mtu && readUint32(mtu),
        }
      })
  }

  /** Makes a route, or replaces the one to the same destination. */
  replaceRoute(route: Route): void {
    const what = `route ${formatCidr(route.destination)}`
    this.#socket.request(what, messageTypes.newRoute, flags.create | flags.replace, routeBody(route))
  }

  /** Removes a route; one that is not there is fine. */
  removeRoute(route: Route): void {
    const what = `remove route ${formatCidr(route.destination)}`
    ignoring([errnos.ESRCH, errnos.ENODEV], () =>
      this.#socket.request(what, messageTypes.deleteRoute, 0, routeBody(route)),
    )
  }

  close(): void {
    this.#socket.close()
  }
}

function ethernetOf(body: Uint8Array, hardware: Uint8Array | undefined): Link['ethernet'] {
  const [ethernet, noArp, lowerUp] = [1, 0x80, 0x10000]
  const linkFlags = readUint32(body.subarray(8))
  if (readUint32(body) >>> 16 !== ethernet || linkFlags & noArp || hardware === undefined) return undefined
  return { hardware: hardware.toHex(), hasCarrier: (linkFlags & lowerUp) !== 0 }
}

export function ignoring(ignored: number[], action: () => void): void {
  try {
    action()
  } catch (error) {
    if (!(error instanceof NetlinkError) || !ignored.includes(error.errno)) throw error
  }
}

function addressBody({ link, address, prefixLength }: LinkAddress): Uint8Array {
  const fixed = Uint8Array.of(familyNumber(address), prefixLength, 0, scopes.universe, 0, 0, 0, 0)
  fixed.set(uint32(link), 4)
  return concatenate(
    fixed,
    encodeAttributes([
      [addressAttributes.local, address],
      [addressAttributes.address, address],
    ]),
  )
}

function routeBody(route: Route): Uint8Array {
  const { destination, gateway, link, source, protocol, mtu, isBlackhole } = route
  const scope = gateway === undefined && !isBlackhole ? scopes.link : scopes.universe
  const onLink = gateway !== undefined && link !== undefined ? 4 : 0
  const fixed = Uint8Array.of(
    familyNumber(destination.address),
    destination.prefixLength,
    0,
    0,
    mainTable,
    protocol,
    scope,
    isBlackhole ? routeTypes.blackhole : routeTypes.unicast,
  )
  const attributes: Attributes = [[routeAttributes.destination, destination.address]]
  if (gateway?.length === destination.address.length) attributes.push([routeAttributes.gateway, gateway])
  else if (gateway) attributes.push([routeAttributes.via, Uint8Array.of(familyNumber(gateway), 0, ...gateway)])
  if (link !== undefined) attributes.push([routeAttributes.outputLink, uint32(link)])
  if (isBlackhole) attributes.push([routeAttributes.priority, uint32(lowestPriority)])
  if (source !== undefined) attributes.push([routeAttributes.preferredSource, source])
  // Linux applies an IPv6 route's MTU to forwarded packets only if it is locked.
  const lock: Attributes = destination.address.length === 16 ? [[lockMetric, uint32(1 << mtuMetric)]] : []
  if (mtu !== undefined)
    attributes.push([routeAttributes.metrics, encodeAttributes([[mtuMetric, uint32(mtu)], ...lock])])
  return concatenate(fixed, uint32(onLink), encodeAttributes(attributes))
}
