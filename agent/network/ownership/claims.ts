/** The claims that a Service makes, apart from its cluster IP and its ports at the nodes' load balancer addresses. */

import type { Service } from '../../../api/schema/generated/types/core-v1.ts'
import { type ClaimStamp, claimNames, isProxied } from '../../../api/schema/service/port-claims.ts'
import { familyOfText } from '../address/address.ts'
import { addressesIn, canonicalText, serviceFamilies } from '../address/service-families.ts'
import { addressedCondition } from './announcement-plan.ts'
import type { Listener } from './node-report.ts'

/** An (address, protocol, port). The address is an IP address in canonical form, or `everyAddressOf(node)`. */
export interface PortAddress {
  address: string
  /** `TCP`, `UDP` or `SCTP`. */
  protocol: string
  port: number
}

/** Stands for the addresses of a node at which nobody claims the port by name: where NodePorts and hostPorts answer. */
export const everyAddressOf = (nodeName: string): string => `*${nodeName}`

/** Every node has its own loopback addresses. */
export const hostPortAddress = ({ address, protocol, port }: Listener, nodeName: string): PortAddress => ({
  address:
    address === undefined || address.startsWith('127.') || address === '::1' ? everyAddressOf(nodeName) : address,
  protocol,
  port,
})

export interface Claim extends ClaimStamp {
  /** For people, and unique: `the Service shop/web`. */
  owner: string
  namespace: string
  /** `assigned`: an address that a pool or another load balancer gave. `nodes`: a LoadBalancer at the nodes' addresses. */
  kind: 'assigned' | 'nodes' | 'externalIP' | 'nodePort' | 'healthCheck' | 'hostPort'
  /** Absent for a hostPort. */
  service?: Service
  /** It competes with no claim of another site. */
  site?: string
}

export const placeKey = ({ address, protocol, port }: PortAddress): string => `${address} ${protocol} ${port}`

/** A LoadBalancer at the nodes claims only their addresses of its own families. */
export const reaches = ({ kind, service }: Claim, { address }: PortAddress): boolean =>
  kind !== 'nodes' || serviceFamilies(service!).includes(familyOfText(address))

export const serviceOwner = ({ metadata }: Service): string => `the Service ${metadata?.namespace}/${metadata?.name}`
export const hostPortOwner = (namespace: string): string => `a hostPort of the namespace ${namespace}`

/** `loadBalancerClass`: the nodes' addresses, whatever pools there are. */
export const nodesClass = 'skein.local/nodes'

/** Reasons of the `Addressed` condition with which a LoadBalancer waits for the nodes' addresses. */
export const waitingReasons = { port: 'PortInUse', node: 'NoReadyNode', size: 'TooLarge' }

/** Whether the Service asks for anything beside its cluster IP. */
export const hasPortClaims = (service: Service): boolean =>
  isProxied(service) &&
  (service.spec?.type === 'LoadBalancer' || service.spec?.type === 'NodePort' || !!service.spec?.externalIPs?.length)

/** The addresses in the status of a LoadBalancer at which nodes forward its ports. */
export const statusAddresses = ({ spec, status }: Service): string[] =>
  spec?.type === 'LoadBalancer'
    ? (status?.loadBalancer?.ingress ?? []).flatMap(({ ip, ipMode }) =>
        ipMode === 'Proxy' || !ip ? [] : canonicalText(ip),
      )
    : []

/** The addresses that rules can forward to the Service: those of its own families. */
export const servable = (service: Service, addresses: readonly string[] | undefined): string[] =>
  addressesIn(serviceFamilies(service), addresses)

/** Any other class names another implementation. */
export const mayUseNodeAddresses = ({ spec }: Service): boolean =>
  [undefined, nodesClass].includes(spec?.loadBalancerClass)

export const waitsForNodes = ({ status }: Service): boolean =>
  status?.conditions?.some(
    ({ type, reason }) => type === addressedCondition && Object.values(waitingReasons).includes(reason),
  ) ?? false

/** The node ports of a Service, with the name of each claim. */
export function nodePortsOf({
  spec,
}: Service): { protocol: string; port: number; name: string; kind: Claim['kind'] }[] {
  const { ports = [], healthCheckNodePort: health } = spec ?? {}
  const all = [
    ...ports.flatMap(({ protocol = 'TCP', nodePort: port }) =>
      port ? { protocol, port, kind: 'nodePort' as const } : [],
    ),
    ...(health ? [{ protocol: 'TCP', port: health, kind: 'healthCheck' as const }] : []),
  ]
  return all.map((one) => ({ ...one, name: claimNames.nodePort(one.port) }))
}
