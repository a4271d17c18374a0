import { addressOf, formatAddress } from '../address/address.ts'
import { isPrivate } from '../address/private.ts'
import type { Endpoint } from '../tunnel/shared.ts'
import type { PeerLink } from './network-links.ts'
import { maxEndpoints } from './network-message.ts'
import type { Underlay } from './underlay.ts'

/** The tunnel's socket at this node's own addresses. At least one place is left for IPv6. */
export function ownEndpoints({ networks, addresses6 }: Underlay, port: number): Endpoint[] {
  const addresses4 = networks.map(({ address }) => address).filter(({ length }) => length === 4)
  const own = [...addresses4.slice(0, maxEndpoints - 1), ...addresses6]
  return own.slice(0, maxEndpoints).map((address) => ({ address: formatAddress(address), port }))
}

/** Where the peer's own tunnel port is pinged. Private addresses show whether a route or VXLAN would work. */
export function endpointsOf({ heard }: PeerLink): Endpoint[] {
  return heard?.message.endpoints.filter(({ address }) => isPrivate(addressOf(address))) ?? []
}
