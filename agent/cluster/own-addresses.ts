import { existsSync } from 'node:fs'
import { isIP } from 'node:net'
import type { TokenEndpoints } from '../../mesh/identity/token.ts'
import type { PeerAddresses } from '../../mesh/link/links.ts'
import type { IsOverlayAddress } from '../../mesh/link/underlay-addresses.ts'
import { formatEndpoint, hostOf, isGlobal, isGlobalIpv6 } from '../../mesh/swarm/endpoint.ts'
import type { NetworkFacts } from '../../mesh/swarm/netcheck/facts.ts'
import { stableAddresses } from '../../mesh/udx/host-interfaces.ts'
import { isPodLink } from '../network/netlink/device-names.ts'
import type { MeshOptions } from './flags.ts'

/** This machine's current addresses that other machines may reach, without overlay addresses. */
export function hostAddresses(isInside: IsOverlayAddress = () => false): string[] {
  return stableAddresses((name) => !isPodLink(name)).filter((address) => !isInside(address))
}

/** The wildcard address includes IPv6, unless the kernel has none. */
export function withListenFamilies(options: MeshOptions): MeshOptions {
  return options.listen.host === '0.0.0.0' && existsSync('/proc/net/if_inet6')
    ? { ...options, listen: { ...options.listen, host: '::' } }
    : options
}

/** Whether the flags confine the mesh to this machine. Such a node neither announces itself nor listens on any network. */
export function staysOnLoopback({ listen, advertise, rendezvous, dht }: MeshOptions): boolean {
  return listen.host.startsWith('127.') && dht === 'none' && advertise.length + rendezvous.length === 0
}

/** The addresses that this node announces: those of `--advertise`, and those on which it listens. */
export function reachableAt({ listen, advertise }: MeshOptions, addresses: readonly string[]): PeerAddresses {
  const isAny = listen.host === '0.0.0.0' || listen.host === '::'
  const hosts = isAny ? addresses.filter((host) => listen.host === '::' || !host.includes(':')) : [listen.host]
  const unique = [...new Set([...advertise, ...hosts.map((host) => formatEndpoint({ host, port: listen.port }))])]
  return addressesAt(unique)
}

/** The addresses of a node that listens at these `host:port` endpoints. */
export function addressesAt(endpoints: string[]): PeerAddresses {
  return { udp: endpoints, webSocket: endpoints.map((endpoint) => `ws://${endpoint}/skein`) }
}

/**
 * Orders the members' endpoints for a token, which takes the first six. This node's come first, because it is known to be
 * up. A server often has several IPv6 addresses, which must not displace the IPv4 address of a public member.
 */
export function tokenOrder(own: readonly string[], others: readonly string[]): string[] {
  const isIpv6 = (endpoint: string) => isIP(hostOf(endpoint)) === 6
  const all = [...new Set([...own, ...others.filter(isPublicEndpoint), ...others])]
  const rest = all.filter((endpoint) => !isIpv6(endpoint))
  const ipv6 = [...new Set([...all.filter((endpoint) => isGlobalIpv6(hostOf(endpoint))), ...all.filter(isIpv6)])]
  return [...rest.slice(0, 4), ...ipv6.slice(0, 2), ...rest.slice(4), ...ipv6.slice(2)]
}

const isPublicEndpoint = (endpoint: string): boolean => isIP(hostOf(endpoint)) === 0 || isGlobal(hostOf(endpoint))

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
