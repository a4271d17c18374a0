/** What a Service or a pod may have in one node's rules. Pure. */

import type { Pod, Service } from '../../../api/schema/generated/types/core-v1.ts'
import { familyOfText } from '../address/address.ts'
import { addressesIn, canonicalText } from '../address/service-families.ts'
import {
  everyAddressOf,
  hostPortAddress,
  hostPortOwner,
  nodePortsOf,
  type PortAddress,
  servable,
  serviceOwner,
  statusAddresses,
  waitingReasons,
} from './claims.ts'
import type { HostPortClaim, Listener } from './node-report.ts'
import type { PortOwners } from './port-owners.ts'

export interface Permit {
  /** What it claims and does not get, as `permitKey` gives it. */
  refused: Set<string>
  /** Other addresses of this node at which a LoadBalancer answers, beside those in its status. */
  moreAddresses: string[]
  /** It gets no rules at all. */
  isOversized?: boolean
  /** The first reason, for people. */
  refusal?: string
}

/** Without an address: the port at every address of this node. */
export const permitKey = (address: string | undefined, protocol: string, port: number): string =>
  `${address ?? '*'} ${protocol.toLowerCase()} ${port}`

export function servicePermit(owners: PortOwners, service: Service, nodeName: string): Permit {
  const permit: Permit = { refused: new Set(), moreAddresses: [], refusal: owners.firstRefusal(service) }
  if (owners.sizeFault(service)) return { ...permit, isOversized: true }
  const owner = serviceOwner(service)
  const externalIPs = servable(service, service.spec!.externalIPs)
  const ports = (service.spec!.ports ?? []).map(({ protocol = 'TCP', port }) => ({ protocol, port }))
  const refuse = (address: string | undefined, { protocol, port }: Omit<PortAddress, 'address'>) =>
    permit.refused.add(permitKey(address, protocol, port))
  const isElsewhere = owners.places.isElsewhere(service)
  permit.moreAddresses = unlistedOwnAddresses(owners, service, nodeName)
  const served = [...servable(service, statusAddresses(service)), ...permit.moreAddresses]
  for (const address of [...served, ...externalIPs])
    for (const port of ports) if (isElsewhere || owners.refusal(owner, { address, ...port })) refuse(address, port)
  for (const { protocol, port } of nodePortsOf(service))
    if (owners.refusal(owner, { address: everyAddressOf(nodeName), protocol, port }))
      refuse(undefined, { protocol, port })

  const host = owners.reservations.hosts.find(({ name }) => name === nodeName)
  const offered = host?.report.addresses.find((address) => served.includes(address))
  if (isElsewhere || !host || !offered || host.report.isPinned || !owners.isAtAllNodes(service)) return permit
  const all = host.node.status?.addresses ?? []
  // The first InternalIP of each family is an overlay address.
  const overlays = ['IPv4', 'IPv6'].map((family) =>
    all.find(({ type, address }) => type === 'InternalIP' && familyOfText(address) === family),
  )
  // The LAN address can be listed with both types.
  const others = [...new Set(all.filter((one) => !overlays.includes(one)).map(({ address }) => address))]
  const further = servable(service, others).filter((one) => !served.includes(one) && !externalIPs.includes(one))
  permit.moreAddresses.push(...further)
  for (const address of further)
    for (const port of ports)
      if (!owners.mayAlsoServe(service, { address: offered, ...port }, address)) refuse(address, port)
  return permit
}

/**
 * A LoadBalancer's status omits nodes that are not ready. A node that was cut off receives that status when its line
 * returns, and must go on serving its site's clients.
 */
function unlistedOwnAddresses(owners: PortOwners, service: Service, nodeName: string): string[] {
  const listed = statusAddresses(service)
  const lacksReadyNode = service.status?.conditions?.some(({ reason }) => reason === waitingReasons.node)
  if (!owners.isAtNodes(service) || (listed.length === 0 && !lacksReadyNode)) return []
  return owners.places
    .nodeAddressesOf(service, ({ name }) => name === nodeName)
    .filter((address) => !listed.includes(address))
}

/** A pod in the host's network has none: it binds its ports itself. */
export function hostPortClaims({ metadata, spec, status }: Pod): HostPortClaim[] {
  if (!spec || spec.hostNetwork || status?.phase === 'Succeeded' || status?.phase === 'Failed') return []
  const of = { namespace: metadata!.namespace!, sinceMs: Date.parse(metadata!.creationTimestamp ?? '') || 0 }
  const sidecars = (spec.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === 'Always')
  return [...sidecars, ...(spec.containers ?? [])]
    .flatMap(({ ports }) => ports ?? [])
    .flatMap(({ hostPort: port, hostIP, protocol = 'TCP' }) => {
      const isAny = !hostIP || hostIP === '0.0.0.0' || hostIP === '::'
      return port ? { ...of, protocol, port, ...(!isAny && { address: canonicalText(hostIP) }) } : []
    })
}

/** The ports that a pod in the host's network declares. Charts of ingress controllers put a LoadBalancer on the same ones. */
export function hostNetworkPorts({ metadata, spec, status }: Pod): Listener[] {
  if (!spec?.hostNetwork || status?.phase === 'Succeeded' || status?.phase === 'Failed') return []
  const ports = spec.containers.flatMap(({ ports }) => ports ?? [])
  return ports.map(({ protocol = 'TCP', containerPort: port }) => ({ protocol, port, namespace: metadata!.namespace }))
}

export function podPermit(owners: PortOwners, pod: Pod, nodeName: string): Permit {
  const permit: Permit = { refused: new Set(), moreAddresses: [] }
  const host = owners.reservations.hosts.find(({ name }) => name === nodeName)
  const families = [...new Set(host?.report.ranges.map(familyOfText))]
  if (families.length === 0) families.push('IPv4')
  const own = addressesIn(families, host?.addresses)
  for (const claim of hostPortClaims(pod)) {
    const [owner, place] = [hostPortOwner(claim.namespace), hostPortAddress(claim, nodeName)]
    const isUsable = claim.address === undefined || addressesIn(families, [claim.address]).length > 0
    const refusal = isUsable
      ? owners.refusal(owner, place)
      : `the hostIP of port ${claim.port} is not an ${families.join(' or ')} address`
    if (refusal) permit.refused.add(permitKey(claim.address, claim.protocol, claim.port))
    // The rule for one address comes before the rule for all, so the pod still answers at the others.
    const somewhere = claim.address ? [] : own.flatMap((address) => owners.refusal(owner, { ...place, address }) ?? [])
    permit.refusal ??= refusal ?? somewhere[0]
  }
  return permit
}
