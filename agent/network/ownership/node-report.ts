/** What only a node can know about its addresses and ports. It is stored as JSON in an annotation of the Node. */
import type { Node } from '../../../api/schema/generated/types/core-v1.ts'
import { parseAddress } from '../address/address.ts'
import { stateAnnotation } from './ingress-state.ts'

export const reportAnnotation = 'skein.local/host'

/** A socket that a program of the host listens on. */
export interface Listener {
  /** `TCP`, `UDP` or `SCTP`. */
  protocol: string
  port: number
  /** Absent: every address. */
  address?: string
  /** Of a pod in the host's network that declares the port. */
  namespace?: string
}

export interface HostPortClaim extends Listener {
  namespace: string
  sinceMs: number
}

export interface NodeReport {
  /** Where LoadBalancer Services and Ingresses are offered, in order of preference. */
  addresses: string[]
  /** The addresses come from `--node-ip`. */
  isPinned?: boolean
  /** Addresses that the Node's status leaves out, such as that of docker0. */
  unlisted: string[]
  /** The cluster's pod, Service and node ranges. */
  ranges: string[]
  /** Ports that the node needs for itself on every address, for TCP and UDP. */
  ownPorts: number[]
  /** TCP ports that are kept free even while nothing listens there: SSH and the API. */
  keptPorts: number[]
  /** Whether a program of the host keeps TCP port 22 in spite of a grant. See ssh-port.ts. */
  keepsSshPort?: boolean
  listeners: Listener[]
  hostPorts: HostPortClaim[]
  /** Only written. Without it, release 0.6.0 ignores the node's capabilities. */
  publishesCapabilities?: boolean
  /** Of Skein. Absent until the node has reported. */
  version?: string
}

/** The fields of a Node that port ownership depends on. */
export const ownershipFieldsOf = ({ metadata, spec, status }: Node): unknown => [
  [metadata?.name, metadata?.deletionTimestamp, metadata?.labels, spec?.podCIDRs, status?.addresses],
  [reportAnnotation, stateAnnotation].map((name) => metadata?.annotations?.[name]),
]

export const isAddress = (text: string): boolean => parseAddress(text) !== undefined
export const isIpv4 = (text: string): boolean => parseAddress(text)?.length === 4

/** For a node that has not reported yet, the defaults are assumed. */
export function reportOf(node: Node): NodeReport {
  const { ExternalIP = [], InternalIP = [] } = Object.groupBy(node.status?.addresses ?? [], ({ type }) => type)
  const [mesh, ...own] = InternalIP
  const addresses = [...ExternalIP, ...own, ...(mesh ? [mesh] : [])].map(({ address }) => address).filter(isIpv4)
  const assumed = {
    addresses: addresses.slice(0, 1),
    unlisted: [],
    ranges: [],
    listeners: [],
    hostPorts: [],
    ownPorts: [6444, 10250, 10256],
    keptPorts: [22, 6443],
  }
  try {
    const told = JSON.parse(node.metadata?.annotations?.[reportAnnotation] ?? '{}') as Partial<NodeReport>
    const report: NodeReport = { ...assumed, ...told }
    const lists = Object.keys(assumed).map((name) => report[name as keyof typeof assumed])
    return lists.every((list: unknown[]) => Array.isArray(list) && list.every(Boolean)) ? report : assumed
  } catch {
    // Somebody else wrote the annotation. The node corrects it.
    return assumed
  }
}
