import type { Client } from '../../api/client/client.ts'
import type { Clock } from '../../mesh/clock/clock.ts'
import type { Logger } from '../../mesh/logger/logger.ts'
import type { ClusterRanges } from './address/cluster-ranges.ts'
import type { AllowRule } from './host-firewall/chain.ts'
import type { MemberRange } from './inter-node/member-ranges.ts'
import type { NetworkLinks } from './inter-node/network-links.ts'
import type { TransportKind } from './inter-node/peer.ts'
import type { AgentPorts } from './ownership/agent-ports.ts'
import type { HostSettings } from './ownership/host-facts.ts'

export interface NetworkOptions {
  client: Client
  nodeName: string
  nodeAddress: string
  podCidr: string
  clusterCidr: string
  serviceCidr: string
  /** Addresses of the nodes in the mesh: reached like pods, without masquerade. */
  nodeCidr?: string
  /** All families. The ranges and addresses above are those of the primary family. */
  ranges?: ClusterRanges
  /** ClusterIP of the cluster DNS, answered by this node. */
  dnsAddress: string
  clusterDomain: string
  /** ClusterIP of `kubernetes.default`, answered by this node's API. */
  apiServiceAddress: string
  /** The container runtime's CNI `conf_dir`. */
  cniDirectory: string
  /** For what outlives a restart. */
  stateDirectory: string
  /** From `prepareNetwork`; absent: it is done at the start. */
  ports?: AgentPorts
  /** Whose nft is used; without it the host's. */
  payload?: { path(name: string): string }
  clock: Clock
  log: Logger
  /** Names the node's nftables table: several nodes on one host never share one. Letters, digits and `-`. */
  instance: string
  /** What else the host's firewall must let in. */
  inputRules?: AllowRule[]
  mtu?: number
  /** The way to the other nodes' pods; without it ways are chosen by Node objects alone, and no NAT is crossed. */
  links?: NetworkLinks
  /** The members' addresses by name, which count for more than those in Node objects. */
  members?: { ranges(): Map<string, MemberRange>; onChange(changed: () => void): () => void }
  isStoreStopped?: () => boolean
  host?: HostSettings
  alwaysEncrypts?: boolean
  /** For tests: one way to all nodes. */
  forcedTransport?: TransportKind
  /** For tests: how long a peer stays active after the last pod packet. */
  idleAfterMs?: number
  /** The UDP port of this node's tunnel; any by default. */
  tunnelPort?: number
  /** The host's by default. */
  resolvConf?: string
  ignoresPolicies?: boolean
}
