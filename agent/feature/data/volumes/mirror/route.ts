/** Mirrors connect between the hosts' own addresses, which work without the agent. Pure. */
import type { Route } from '../../../../../mesh/mirror/service/control.ts'
import { type Address, contains, formatAddress, parseCidr } from '../../../../network/address/address.ts'
import { isPrivate } from '../../../../network/address/private.ts'
import { bestBy } from '../decision/node-facts.ts'

/** A node listens here while it is the standby of any volume. */
export const mirrorPort = 29000

/**
 * Chooses from the addresses of two Nodes. It prefers a shared network, and then private addresses.
 *
 * @param assigned This host's present addresses, as `ADDRESS/PREFIX`.
 */
export function chooseRoute(
  addresses: { own: readonly Address[]; peer: readonly Address[] },
  assigned: readonly string[],
): Route | undefined {
  const networkOf = (address: Address): string | undefined =>
    assigned.find((cidr) => cidr.startsWith(`${formatAddress(address)}/`))
  const remotes = addresses.peer.filter((address) => !networkOf(address))
  const pairs = addresses.own.flatMap((local) => {
    const network = networkOf(local)
    const alike = remotes.filter((remote) => remote.length === local.length)
    return network ? alike.map((remote) => ({ local, remote, isShared: contains(parseCidr(network), remote) })) : []
  })
  const best = bestBy(pairs, ({ local, remote, isShared }) => [!isShared, !isPrivate(remote), !isPrivate(local)])
  return best && { local: formatAddress(best.local), remote: formatAddress(best.remote), port: mirrorPort }
}
