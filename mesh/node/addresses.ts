import { existsSync } from 'node:fs'
import { isIP } from 'node:net'
import type { PeerAddresses } from '../link/links.ts'
import type { Dht } from '../swarm/dht-choice.ts'
import { type Endpoint, formatEndpoint, hostOf, isGlobal, isGlobalIpv6 } from '../swarm/endpoint.ts'

/** How this node reaches other nodes, and how they reach it. */
export interface NetworkSettings {
  /** For TCP and UDP. The node also uses the next four UDP ports. */
  listen: Endpoint
  /** Further addresses of this node as `host:port`, such as a forwarded port of its router. */
  advertise: string[]
  /** Rendezvous servers as `host:port`. */
  rendezvous: string[]
  /** The default is the DHT of the join token. Without that it is the public one, unless a member has a public address. */
  dht?: Dht
}

/** The wildcard address includes IPv6, unless the kernel has none. */
export function withListenFamilies(options: NetworkSettings): NetworkSettings {
  return options.listen.host === '0.0.0.0' && existsSync('/proc/net/if_inet6')
    ? { ...options, listen: { ...options.listen, host: '::' } }
    : options
}

/** Whether the settings confine the mesh to this machine. Such a node neither announces itself nor listens on any network. */
export function staysOnLoopback({ listen, advertise, rendezvous, dht }: NetworkSettings): boolean {
  return listen.host.startsWith('127.') && dht === 'none' && advertise.length + rendezvous.length === 0
}

/** The addresses that this node announces: those of `--advertise`, and those on which it listens. */
export function reachableAt({ listen, advertise }: NetworkSettings, addresses: readonly string[]): PeerAddresses {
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

export const isPublicEndpoint = (endpoint: string): boolean =>
  isIP(hostOf(endpoint)) === 0 || isGlobal(hostOf(endpoint))
