/** The addresses whose traffic a tenant's Service may receive only with an administrator's grant. Pure. */
import { BlockList, isIP } from 'node:net'
import type { Namespace, Service } from '../../schema/generated/types/core-v1.ts'
import { claimNames, isProxied } from '../../schema/service/port-claims.ts'
import { grantsOf } from '../../schema/service/port-grants.ts'

const familyOf = (address: string): 'ipv4' | 'ipv6' => (address.includes(':') ? 'ipv6' : 'ipv4')

export function ungrantedAddresses(namespace: Namespace | undefined, addresses: string[]): string[] {
  if (addresses.length === 0) return []
  const granted = new BlockList()
  for (const network of grantsOf(namespace).networks) {
    const [address = '', length] = network.split('/')
    granted.addSubnet(address, Number(length), familyOf(address))
  }
  return addresses.filter((address) => !isIP(address) || !granted.check(address, familyOf(address)))
}

const portsOf = (service?: Service): Set<string> =>
  new Set(service?.spec?.ports?.map(({ protocol, port }) => claimNames.port(protocol, port)))

/** The external IPs at which the Service would receive traffic that `current` does not. */
export function addedExternalIps(service: Service, current: Service | undefined): string[] {
  const addsNoPort = portsOf(service).isSubsetOf(portsOf(current))
  const held = new Set(addsNoPort && current && isProxied(current) ? current.spec?.externalIPs : [])
  return isProxied(service) ? (service.spec?.externalIPs ?? []).filter((address) => !held.has(address)) : []
}

/** Nodes serve the addresses in a LoadBalancer's status in the same way as external IPs. */
export function addedStatusIps(service: Service, current: Service | undefined): string[] {
  const ipsOf = (one?: Service): Set<string> =>
    new Set(one?.status?.loadBalancer?.ingress?.flatMap(({ ip }) => ip ?? []))
  return current ? [...ipsOf(service).difference(ipsOf(current))] : []
}
