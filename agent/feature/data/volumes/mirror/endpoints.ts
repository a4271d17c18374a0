/** Mirrors connect between the hosts' own addresses, which work without the agent. Pure. */
import { type Address, contains, formatAddress, parseCidr } from '../../../../network/address/address.ts'
import { isPrivate } from '../../../../network/address/private.ts'

/** A mirror listens on the first port plus its slot, on both nodes. */
export const mirrorPorts = [29000, 29999] as const

export interface Endpoints {
  local: string
  remote: string
  port: number
}

const usable = (addresses: readonly Address[]): Address[] =>
  addresses.filter((address) => address.length === 4 && isPrivate(address))

/**
 * Chooses from the addresses of two Nodes, and prefers a shared network. DRBD does not encrypt, so only private addresses count.
 *
 * @param assigned This host's present addresses, as `ADDRESS/PREFIX`.
 */
export function chooseEndpoints(
  addresses: { own: readonly Address[]; peer: readonly Address[] },
  assigned: readonly string[],
  slot: number,
): Endpoints | undefined {
  const networkOf = (address: Address) => assigned.find((cidr) => cidr.startsWith(`${formatAddress(address)}/`))
  const remotes = usable(addresses.peer).filter((address) => !networkOf(address))
  const pairs = usable(addresses.own).flatMap((local) => {
    const network = networkOf(local)
    return network ? remotes.map((remote) => ({ local, remote, isShared: contains(parseCidr(network), remote) })) : []
  })
  const best = pairs.find(({ isShared }) => isShared) ?? pairs[0]
  return best && { local: formatAddress(best.local), remote: formatAddress(best.remote), port: mirrorPorts[0] + slot }
}
