import { type Address, contains, formatAddress, formatCidr } from '../address/address.ts'
import { isPrivate } from '../address/private.ts'
import type { CleartextSenders } from '../services/guard.ts'
import { type LocalNetwork, overlayAddressesOf, type Peer } from './peer.ts'

/** The addresses that a member sends from, and the local devices on which its directly routed packets arrive. */
export interface SenderLocation {
  addresses: Address[]
  links: number[]
}

/**
 * Locates a member by its addresses. A member that shares no network with this node has no devices and can only send
 * VXLAN.
 */
export function senderLocationOf(addresses: Address[], networks: LocalNetwork[]): SenderLocation {
  const shared = networks.filter(({ cidr }) => addresses.some((address) => contains(cidr, address)))
  return { addresses, links: shared.map(({ link }) => link) }
}

/** For each IPv4 address of a member on a network of this node, the address that this node has in that network. */
export function ownAddressesFor(places: Iterable<SenderLocation>, networks: LocalNetwork[]): Record<string, string> {
  const pairs = [...places].flatMap(({ addresses, links }) =>
    addresses.flatMap((address) => {
      const own = networks.find(({ cidr, link }) => links.includes(link) && contains(cidr, address))
      return own && address.length === 4 ? [[formatAddress(address), formatAddress(own.address)]] : []
    }),
  )
  return Object.fromEntries(pairs)
}

/**
 * The senders whose unencrypted packets the guard rules accept. Lists are sorted, so that equal results serialize
 * equally.
 */
export function cleartextSenders(places: Map<Peer, SenderLocation>): CleartextSenders {
  const known = [...places].map(([peer, { addresses, links }]) => {
    const outer = addresses.filter(({ length }) => length === 4).map(formatAddress)
    const own = [...overlayAddressesOf(peer).map(formatAddress), ...peer.podCidrs.map(formatCidr)]
    // Packets that a node forwards for other clients have that node's host address as their source.
    return { overlays: outer, links, sources: links.length === 0 ? [] : [...own, ...outer] }
  })
  const all = <T>(list: T[]): T[] => [...new Set(list)].sort()
  const overlays = all(known.flatMap(({ overlays }) => overlays))
  const direct = new Set([...places.values()].flatMap(({ addresses }) => addresses.map(formatAddress)))
  const distant = [...places.keys()].flatMap((peer) =>
    overlayAddressesOf(peer).flatMap((overlay) =>
      peer.outerAddresses
        .filter((address) => address.length === overlay.length && isPrivate(address))
        .map((address) => [formatAddress(address), formatAddress(overlay)] as const),
    ),
  )
  return {
    links: all(known.flatMap(({ links }) => links)),
    sources: all(known.flatMap(({ sources }) => sources)),
    overlays,
    // Where two sites have the same address, either node will do: both serve all NodePorts.
    distant: Object.fromEntries(distant.filter(([address]) => !direct.has(address)).sort()),
  }
}
