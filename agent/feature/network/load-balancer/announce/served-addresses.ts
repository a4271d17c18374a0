import { siteOf } from '../../../../../api/object/site.ts'
import type { Service } from '../../../../../api/schema/generated/types/core-v1.ts'
import { familyOfText, ofFamily, parseAddress } from '../../../../network/address/address.ts'
import { serviceFamilies } from '../../../../network/address/service-families.ts'
import { type NetworkAccess, readyNodes } from '../../../../network/network-access.ts'
import type { Plan } from '../../../../network/ownership/announcement-plan.ts'
import type { ApiAddress } from '../../../../network/ownership/api-address.ts'
import { proxyStateOf } from '../../../../network/ownership/ingress-state.ts'
import { serviceSiteOf } from '../../../../network/ownership/service-site.ts'
import { isServedByNodes } from '../../../../network/services/service-frontends.ts'
import { sourceRangesOf } from '../../../../network/services/source-ranges.ts'
import type { DeviceCandidacy } from './devices.ts'
import type { Ipv6Relay } from './ipv6-relay.ts'

/** An address for which this node is a candidate, with the relays that it needs if it is IPv6. */
export interface Served {
  wish: DeviceCandidacy
  relays: Ipv6Relay[]
}

/** Returns a test of whether a node can take a Service's outside traffic for an address. */
export function servedOn(
  nodeName: string,
  access: Pick<NetworkAccess, 'service' | 'slices' | 'nodes'> & Partial<Pick<NetworkAccess, 'namespace'>>,
): (key: string, address: string) => boolean {
  const node = access.nodes().find(({ metadata }) => metadata?.name === nodeName) ?? {}
  const proxy = proxyStateOf(node)
  const podRanges = node.spec?.podCIDRs ?? []
  return (key, address) => {
    const service = access.service(key)
    if (service === undefined) return true
    const site = serviceSiteOf(service, (name) => access.namespace?.(name))
    if (site !== undefined && site !== siteOf(node)) return false
    // The relay connects to an IPv4-only Service by IPv4.
    const family = serviceFamilies(service).includes('IPv6') ? familyOfText(address) : 'IPv4'
    if (podRanges.length > 0 && ofFamily(podRanges, family).length === 0) return false
    if (isServedByNodes(service)) return proxy.ports.length > 0
    const keepsLocal = service.spec?.externalTrafficPolicy === 'Local'
    return (
      !keepsLocal ||
      readyNodes(access.slices(key).filter(({ addressType }) => addressType === family)).includes(nodeName)
    )
  }
}

/** The plan's addresses at which this node can serve every Service. */
export function servedOfPlan(
  plan: Plan,
  nodeName: string,
  access: Pick<NetworkAccess, 'service' | 'slices' | 'nodes'>,
): Served[] {
  const isServedHere = servedOn(nodeName, access)
  return plan.addresses.flatMap(({ address, services, group }) => {
    const own = plan.groups[group]!.find(({ node }) => node === nodeName)
    if (own === undefined || !services.every((key) => isServedHere(key, address))) return []
    const relays = address.includes(':') ? services.flatMap((key) => relaysOf(address, access.service(key))) : []
    return { wish: { address, weight: own.weight, devices: own.devices }, relays }
  })
}

/** The relays for IPv6 addresses that are announced by BGP. */
export function routedRelays({ addresses }: Plan, access: Pick<NetworkAccess, 'service'>): Ipv6Relay[] {
  return addresses
    .filter(({ address, isRouted }) => isRouted && address.includes(':'))
    .flatMap(({ address, services }) => services.flatMap((key) => relaysOf(address, access.service(key))))
}

function relaysOf(address: string, service: Service | undefined): Ipv6Relay[] {
  // The Service rules forward to pods that have IPv6.
  if (service && serviceFamilies(service).includes('IPv6')) return []
  const { ports = [], clusterIP: host } = service?.spec ?? {}
  const allowedFrom = service && sourceRangesOf(service)
  return ports.flatMap(({ protocol, port }): Ipv6Relay[] => {
    if (protocol === 'SCTP' || !host) return []
    return [{ address, protocol: protocol === 'UDP' ? 'udp' : 'tcp', port, to: { host, port }, allowedFrom }]
  })
}

/**
 * Every node serves the API. Its address does not move back to a returning node, which would cut watches and shells.
 */
export function servedOfApi(addresses: readonly ApiAddress[], to: ApiAddress): Served[] {
  return addresses
    .filter(({ host }) => parseAddress(host))
    .map(({ host: address, port }) => ({
      wish: { address, weight: 0, stays: true },
      relays: address.includes(':') ? [{ address, protocol: 'tcp', port, to }] : [],
    }))
}
