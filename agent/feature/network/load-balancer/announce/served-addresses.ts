import { staysOn } from '../../../../../api/object/capabilities.ts'
import { siteOf } from '../../../../../api/object/site.ts'
import type { Service } from '../../../../../api/schema/generated/types/core-v1.ts'
import { familyOfText, ofFamily, parseAddress } from '../../../../network/address/address.ts'
import { serviceFamilies } from '../../../../network/address/service-families.ts'
import { type NetworkAccess, readyNodes } from '../../../../network/network-access.ts'
import type { Plan } from '../../../../network/ownership/announcement-plan.ts'
import type { ApiAddress } from '../../../../network/ownership/api-address.ts'
import { serviceSiteOf } from '../../../../network/ownership/service-site.ts'
import { isServedByNodes } from '../../../../network/services/service-frontends.ts'
import { sourceRangesOf } from '../../../../network/services/source-ranges.ts'
import type { DeviceCandidacy } from '../election/devices.ts'
import type { Ipv6Relay } from '../responder/ipv6-relay.ts'

/** An address that the plan allows this node to announce, with the relays that it needs if it is IPv6. */
export interface Served {
  wish: DeviceCandidacy
  relays: Ipv6Relay[]
}

type Access = Pick<NetworkAccess, 'service' | 'slices' | 'nodes' | 'isProxyServing'>

/**
 * Returns a test of whether this node can take a Service's outside traffic for an address. The result is undefined
 * while the agent has not observed its proxy yet.
 */
export function servedOn(
  nodeName: string,
  access: Access & Partial<Pick<NetworkAccess, 'namespace'>>,
): (key: string, address: string) => boolean | undefined {
  const node = access.nodes().find(({ metadata }) => metadata?.name === nodeName) ?? {}
  const podRanges = node.spec?.podCIDRs ?? []
  return (key, address) => {
    const service = access.service(key)
    if (service === undefined) return true
    const site = serviceSiteOf(service, (name) => access.namespace?.(name))
    if (site !== undefined && site !== siteOf(node)) return false
    // The relay connects to an IPv4-only Service by IPv4.
    const family = serviceFamilies(service).includes('IPv6') ? familyOfText(address) : 'IPv4'
    if (podRanges.length > 0 && ofFamily(podRanges, family).length === 0) return false
    if (isServedByNodes(service)) return access.isProxyServing()
    const keepsLocal = service.spec?.externalTrafficPolicy === 'Local'
    return (
      !keepsLocal ||
      readyNodes(access.slices(key).filter(({ addressType }) => addressType === family)).includes(nodeName)
    )
  }
}

/** The plan's addresses for this node, each with its present ability to serve every Service there. */
export function servedOfPlan(
  plan: Plan,
  nodeName: string,
  access: Access &
    Pick<NetworkAccess, 'surroundings' | 'areRulesCurrent'> &
    Partial<Pick<NetworkAccess, 'isShuttingDown'>>,
  followed: ReadonlySet<string>,
): Served[] {
  const isServedHere = servedOn(nodeName, access)
  const { avoided } = access.surroundings()
  const reachesEndpoint = (key: string): boolean =>
    isServedByNodes(access.service(key) ?? {}) ||
    readyNodes(access.slices(key)).some((node) => node === undefined || !avoided.has(node))
  const successors = access.isShuttingDown?.()
    ? access
        .nodes()
        .flatMap((node) => (staysOn(node) ? node.metadata!.name! : []))
        .filter((name) => name !== nodeName && !avoided.has(name))
    : []
  return plan.addresses.flatMap(({ address, services, group }) => {
    const own = plan.groups[group]!.find(({ node }) => node === nodeName)
    // A node that was excluded keeps following the election, because it may still carry connections.
    if (own === undefined && !followed.has(address)) return []
    const results = services.map((key) => isServedHere(key, address))
    // Reluctance would not suffice against a lower weight, or if the successor has just booted.
    const yields = plan.groups[group]!.some(
      ({ node }) => successors.includes(node) && services.every((key) => servedOn(node, access)(key, address)),
    )
    const canServe =
      own === undefined || yields || results.includes(false) ? false : results.every(Boolean) || undefined
    const isImpaired = !access.areRulesCurrent() || !services.every(reachesEndpoint)
    const hasRelays = own !== undefined && address.includes(':')
    const relays = hasRelays ? services.flatMap((key) => relaysOf(address, access.service(key))) : []
    return {
      wish: {
        address,
        weight: own?.weight ?? 0,
        devices: own?.devices,
        canServe,
        isImpaired,
        mayStandIn: own !== undefined,
      },
      relays,
    }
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

/** Every node serves the API. */
export function servedOfApi(addresses: readonly ApiAddress[], to: ApiAddress): Served[] {
  return addresses
    .filter(({ host }) => parseAddress(host))
    .map(({ host: address, port }) => ({
      wish: { address, weight: 0, canServe: true },
      relays: address.includes(':') ? [{ address, protocol: 'tcp', port, to }] : [],
    }))
}
