/** What the leader, which reads the pools, and the nodes, which announce their addresses, tell each other. */
import type { ConfigMap, Node, Service } from '../../../api/schema/generated/types/core-v1.ts'
import { addressOf, type Cidr, contains, parseAddress, parseCidr } from '../address/address.ts'

/** The ConfigMap in kube-system; it is there while some service has an address of a pool. */
export const planName = 'skein-pool-addresses'
/** Of a Node that has read a plan: the networks that it is on, with commas. */
export const networksAnnotation = 'skein.local/networks'
/** Of a Service: whether it has an address of a pool and is reached there, and why not. */
export const addressedCondition = 'skein.local/Addressed'

export const isAddressed = ({ status }: Service): boolean =>
  status?.conditions?.some(({ type }) => type === addressedCondition) ?? false

/** A node that may answer for an address. */
export interface Candidate {
  node: string
  /** The highest that lives answers. */
  weight: number
  /** Absent: the device that is on the address's network. */
  devices?: string[]
}

export interface PlannedAddress {
  address: string
  pool: string
  /** `namespace/name` each. */
  services: string[]
  /** Index into `groups`: most addresses have the same candidates. */
  group: number
  /** A BGPAdvertisement covers the address, so routers may send its traffic to any node. */
  isRouted?: true
  /** The address exists only in this site. Other sites may have the same one. */
  site?: string
}

export interface Plan {
  addresses: PlannedAddress[]
  groups: Candidate[][]
}

export const planData = (plan: Plan): Record<string, string> => ({ plan: JSON.stringify({ format: 1, ...plan }) })

/** Empty where there is none, or somebody has written over it: the leader writes it again. */
export function readPlan(configMap: ConfigMap | undefined): Plan {
  try {
    const { addresses, groups } = JSON.parse(configMap?.data?.plan ?? '') as Plan
    const isWhole = ({ address, services, group }: PlannedAddress) =>
      parseAddress(address) && Array.isArray(services) && groups[group]!.every(({ weight }) => weight >= 0)
    return { addresses: addresses.filter(isWhole), groups }
  } catch {
    return { addresses: [], groups: [] }
  }
}

/** Undefined while the node has not told them. */
export function networksOf({ metadata }: Node): Cidr[] | undefined {
  try {
    return metadata?.annotations?.[networksAnnotation]?.split(',').filter(Boolean).map(parseCidr)
  } catch {
    return undefined
  }
}

/** Undefined while the node has not reported its networks. */
export const isOnNetwork = (node: Node, address: string): boolean | undefined =>
  networksOf(node)?.some((network) => contains(network, addressOf(address)))
