import { type Address, contains, formatAddress, formatCidr } from '../address/address.ts'
import { isPrivate } from '../address/private.ts'
import type { CleartextSenders } from '../services/guard.ts'
import type { LocalNetwork, Peer } from './peer.ts'

/** Where a member is from here: addresses from which it sends, and devices by which its plain routes lead here. */
export interface SenderLocation {
  addresses: Address[]
  links: number[]
}

/** The place of a member at these addresses: one that shares no network with this node sends VXLAN only. */
export function senderLocationOf(addresses: Address[], networks: LocalNetwork[]): SenderLocation {
  const shared = networks.filter(({ cidr }) => addresses.some((address) => contains(cidr, address)))
  return { addresses, links: shared.map(({ link }) => link) }
}

/** What the guard lets in, of members at these places. The order says nothing, so that equal ones are the same text. */
export function cleartextSenders(places: Map<Peer, SenderLocation>): CleartextSenders {
  const known = [...places].map(([peer, { addresses, links }]) => {
    const outer = addresses.filter(({ length }) => length === 4).map(formatAddress)
    const own = [formatAddress(peer.nodeAddress), ...peer.podCidrs.map(formatCidr)]
    // What a node forwards for others has the node's own address on the network.
    return { overlays: outer, links, sources: links.length === 0 ? [] : [...own, ...outer] }
  })
  const all = <T>(list: T[]): T[] => [...new Set(list)].sort()
  const overlays = all(known.flatMap(({ overlays }) => overlays))
  const distant = [...places.keys()].flatMap(({ outerAddresses, nodeAddress }) =>
    outerAddresses
      .filter((address) => address.length === 4 && isPrivate(address))
      .map((address) => [formatAddress(address), formatAddress(nodeAddress)] as const),
  )
  return {
    links: all(known.flatMap(({ links }) => links)),
    sources: all(known.flatMap(({ sources }) => sources)),
    overlays,
    // Where two sites have the same address, either node will do: both serve all NodePorts.
    distant: Object.fromEntries(distant.filter(([address]) => !overlays.includes(address)).sort()),
  }
}
