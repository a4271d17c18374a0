import type { NetworkInterfaceInfo } from 'node:os'
import { addressOf, contains, parseCidr } from '../../../../network/address/address.ts'

/** This host's address in the network. A /32 does not count: it is a pool's or the overlay's address, which can move. */
export function ownAddressIn(network: string, interfaces: NodeJS.Dict<NetworkInterfaceInfo[]>): string | undefined {
  const cidr = parseCidr(network)
  return Object.values(interfaces)
    .flatMap((list = []) => list)
    .find(
      ({ family, netmask, address }) =>
        family === 'IPv4' && netmask !== '255.255.255.255' && contains(cidr, addressOf(address)),
    )?.address
}
