import { type Family, familyOfText } from './address.ts'
import type { Surroundings } from './endpoint-selection.ts'

export type Protocol = 'tcp' | 'udp' | 'sctp'

export const nodePorts = { from: 30_000, to: 32_767 }

/** Where a packet goes in the end. */
export interface Endpoint {
  address: string
  port: number
  /** On this node. */
  isLocal: boolean
}

/** What packets are sent to: an address and a port, or a port of every address of this node. */
export interface Frontend {
  /** Absent: any address of this node (NodePort, hostPort). */
  address?: string
  /** Needed only for an IPv6 frontend that may have neither an address nor endpoints. */
  family?: Family
  protocol: Protocol
  port: number
  /** The endpoints to choose from; for `external-local` those for clients inside the cluster. */
  endpoints: Endpoint[]
  /**
   * - `cluster`: all clients are treated alike and keep their address.
   * - `external`: the client's address is hidden, so that answers come back through this node.
   * - `external-local`: clients from outside get `localEndpoints` and keep their address; none there: dropped.
   */
  scope: 'cluster' | 'external' | 'external-local'
  localEndpoints?: Endpoint[]
  /** No endpoint: refused (ICMP) by default, or dropped where other nodes have some. */
  dropWhenEmpty?: boolean
  /**
   * Where this node's own process answers, while it listens there; meanwhile the endpoints stand in for it, and without
   * any packets are dropped.
   */
  own?: { address: string; port: number }
  /** A ClusterIP that is not of `serviceCidr`: there too clients from outside of the cluster are hidden. */
  isOfFurtherRange?: boolean
  /** Networks of the clients that it is for; others are treated as if it were not there. */
  onlyFrom?: string[]
  /** Networks of the clients that may ask for it at all; what others send is dropped. Absent: everybody. */
  allowedFrom?: string[]
  /** How long a client's address goes to the endpoint that it had; absent: no session affinity. */
  affinitySeconds?: number
}

/** What the rules depend on besides the services. CIDRs and addresses are of `family`. */
export interface NodeFacts {
  /** Pod traffic to other nodes may leave only through the tunnel. */
  alwaysEncrypts?: boolean
  /** The host forwards only for its pods, and not between other hosts. */
  refusesTransit?: boolean
  nodeName: string
  /** This node's own address in the mesh. */
  nodeAddress?: string
  /** Of this node's label `topology.kubernetes.io/zone`. */
  zone?: string
  surroundings?: Surroundings
  family: Family
  /** This node's pods. */
  podCidr: string
  /** Pods and nodes of the whole cluster: reached without masquerade. */
  clusterCidrs: string[]
  serviceCidr: string
  /** ClusterIPs that this node answers itself (API and DNS), whatever endpoints their services have. */
  ownServiceAddresses: string[]
}

export const frontendFamily = ({ family, address, endpoints }: Frontend): Family =>
  family ?? familyOfText(address ?? endpoints[0]?.address ?? '')

/** One frontend's identity: two owners with the same key are in conflict. */
export const frontendKey = (frontend: Frontend): string =>
  `${frontend.address ?? '*'} ${frontend.protocol} ${frontend.port}`
