import type { TokenEndpoints } from '../../mesh/identity/token.ts'
import type { IsOverlayAddress } from '../../mesh/link/underlay-addresses.ts'
import { isPublicEndpoint } from '../../mesh/node/addresses.ts'
import type { NetworkFacts } from '../../mesh/swarm/netcheck/facts.ts'
import { stableAddresses } from '../../mesh/udx/host-interfaces.ts'
import { isPodLink } from '../network/netlink/device-names.ts'

/** This machine's current addresses that other machines may reach, without overlay addresses. */
export function hostAddresses(isInside: IsOverlayAddress = () => false): string[] {
  return stableAddresses((name) => !isPodLink(name)).filter((address) => !isInside(address))
}

/** How this node is reached through the DHT. */
export interface DhtReach extends Pick<NetworkFacts, 'dht' | 'nat'> {
  isMapped?: boolean
}

/**
 * A warning if a server on another network may be unable to join with a token that has these endpoints.
 * @param reach undefined if this node uses no DHT
 */
export function joinReachWarning({ members, rendezvous }: TokenEndpoints, reach?: DhtReach): string | undefined {
  const isPublic = members.some(isPublicEndpoint)
  const problem = isPublic || rendezvous.length > 0 ? undefined : joinProblem(reach)
  if (problem === undefined) return undefined
  return `no member has a public address or a rendezvous, so a server that cannot reach ${members[0] ?? 'this node'} ${problem}: for such servers, set --advertise or --rendezvous here first`
}

function joinProblem(reach: DhtReach | undefined): string | undefined {
  if (reach === undefined) return 'cannot join'
  if (reach.dht === 'silent') return 'depends on the DHT, which does not respond here (see skein network check)'
  if (reach.dht === 'works' && reach.isMapped) return undefined
  if (reach.dht !== 'works' || reach.nat === 'unknown')
    return 'depends on the DHT, which cannot connect all NAT routers'
  if (reach.nat !== 'random') return undefined
  return "cannot join through this node if its NAT has random ports like this site's, unless both sites have IPv6"
}
