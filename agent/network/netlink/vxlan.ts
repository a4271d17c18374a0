import type { Address } from '../address/address.ts'
import { familyOf } from '../address/address.ts'
import {
  type Attributes,
  concatenate,
  encodeAttributes,
  flags,
  nested,
  text,
  uint16BigEndian,
  uint32,
} from './message.ts'
import { ignoring } from './route.ts'
import { errnos, families, NetlinkSocket } from './socket.ts'

export interface VxlanLink {
  name: string
  /** Six bytes. */
  hardwareAddress: Uint8Array
  mtu: number
  /** VXLAN network identifier. */
  identifier: number
  /** UDP port of both ends. */
  port: number
}

/** Another node as the overlay reaches it. */
export interface VxlanNeighbour {
  /** The next hop of routes through the overlay. */
  address: Address
  hardwareAddress: Uint8Array
  /** The node's underlay address. */
  remote: Address
}

const messageTypes = { newLink: 16, deleteLink: 17, newNeighbour: 28, deleteNeighbour: 29 }
const linkAttributes = { hardwareAddress: 1, name: 3, mtu: 4, linkInfo: 18 }
const infoAttributes = { kind: 1, data: 2 }
const vxlanAttributes = { identifier: 1, local: 4, learning: 7, port: 15 }
const neighbourAttributes = { destination: 1, hardwareAddress: 2 }
const neighbourStates = { noArp: 0x40, permanent: 0x80 }
const bridgeFamily = 7
const selfFlag = 2

/** A VXLAN device and its neighbours: no learning, no flooding; everything is told to it. */
export class VxlanNetlink {
  readonly #socket = new NetlinkSocket(families.route)

  /** Makes the device, for IPv4 around it; one of this name must not be there. */
  addLink({ name, hardwareAddress, mtu, identifier, port }: VxlanLink): void {
    const attributes = encodeAttributes([
      [linkAttributes.name, text(name)],
      [linkAttributes.hardwareAddress, hardwareAddress],
      [linkAttributes.mtu, uint32(mtu)],
      vxlanInfo([
        [vxlanAttributes.identifier, uint32(identifier)],
        [vxlanAttributes.learning, Uint8Array.of(0)],
        [vxlanAttributes.port, uint16BigEndian(port)],
      ]),
    ])
    const body = concatenate(new Uint8Array(16), attributes)
    this.#socket.request(`create device ${name}`, messageTypes.newLink, flags.create | flags.exclusive, body)
  }

  /** Lets a device send from whichever address leads to the other end. */
  forgetLocalAddress(name: string): void {
    const attributes = encodeAttributes([
      [linkAttributes.name, text(name)],
      vxlanInfo([[vxlanAttributes.local, new Uint8Array(4)]]),
    ])
    this.#socket.request(`change device ${name}`, messageTypes.newLink, 0, concatenate(new Uint8Array(16), attributes))
  }

  /** Removes a device, with its routes and neighbours; one that is not there is fine. */
  removeLink(name: string): void {
    const body = concatenate(new Uint8Array(16), encodeAttributes([[linkAttributes.name, text(name)]]))
    ignoring([errnos.ENODEV], () => this.#socket.request(`remove device ${name}`, messageTypes.deleteLink, 0, body))
  }

  /** Adds or changes a neighbour of a device. */
  setNeighbour(link: number, { address, hardwareAddress, remote }: VxlanNeighbour): void {
    const create = flags.create | flags.replace
    const permanent = neighbourStates.permanent
    const resolved = neighbourBody(familyOf(address) === 'IPv4' ? 2 : 10, link, permanent, 0, address, hardwareAddress)
    this.#socket.request('set neighbour', messageTypes.newNeighbour, create, resolved)
    const forwarded = neighbourBody(
      bridgeFamily,
      link,
      permanent | neighbourStates.noArp,
      selfFlag,
      remote,
      hardwareAddress,
    )
    this.#socket.request('set forwarding', messageTypes.newNeighbour, create, forwarded)
  }

  /** Removes a neighbour of a device; one that is not there is fine. */
  removeNeighbour(link: number, { address, hardwareAddress, remote }: VxlanNeighbour): void {
    const resolved = neighbourBody(familyOf(address) === 'IPv4' ? 2 : 10, link, 0, 0, address, hardwareAddress)
    const forwarded = neighbourBody(bridgeFamily, link, 0, selfFlag, remote, hardwareAddress)
    for (const body of [resolved, forwarded])
      ignoring([errnos.ENOENT], () => this.#socket.request('remove neighbour', messageTypes.deleteNeighbour, 0, body))
  }

  close(): void {
    this.#socket.close()
  }
}

const vxlanInfo = (data: Attributes): Attributes[number] => [
  linkAttributes.linkInfo | nested,
  encodeAttributes([
    [infoAttributes.kind, text('vxlan')],
    [infoAttributes.data | nested, encodeAttributes(data)],
  ]),
]

function neighbourBody(
  family: number,
  link: number,
  state: number,
  neighbourFlags: number,
  destination: Address,
  hardwareAddress: Uint8Array,
): Uint8Array {
  const fixed = concatenate(Uint8Array.of(family, 0, 0, 0), uint32(link), Uint8Array.of(state, 0, neighbourFlags, 0))
  const attributes = encodeAttributes([
    [neighbourAttributes.destination, destination],
    [neighbourAttributes.hardwareAddress, hardwareAddress],
  ])
  return concatenate(fixed, attributes)
}
