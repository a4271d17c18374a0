/** Who answers at each address, as far as this node can tell. Pure. */
import { isEdgeNode } from '../../../../../api/object/edge-node.ts'
import { verdictOf } from '../../../../../api/object/site.ts'
import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'
import { addressOf, contains, parseCidr } from '../../../../network/address/address.ts'
import { type Candidate, isOnNetwork, type Plan } from '../../../../network/ownership/announcement-plan.ts'
import type { Announcement } from '../../../../network/ownership/publications.ts'
import type { ResponderReport } from '../responder/files.ts'

export interface Evidence {
  nodeName: string
  nodes: readonly Node[]
  /** The nodes that this node does not reach. What they last reported may be out of date. */
  avoided: { has(node: string): boolean }
  /** The networks of this node's interfaces that have a carrier. */
  networks: readonly string[]
  /** The addresses whose election this node follows, also after it has lost their network. */
  followed: ReadonlySet<string>
  /** Undefined while the responder does not run. */
  report: Pick<ResponderReport, 'holders' | 'isolated'> | undefined
}

/** @param apiAddresses every full peer may announce them */
export function announcementsOf(plan: Plan, apiAddresses: readonly string[], evidence: Evidence): Announcement[] {
  const peers = evidence.nodes.flatMap((node) => (isEdgeNode(node) ? [] : { node: node.metadata!.name!, weight: 0 }))
  const byName = new Map(evidence.nodes.map((node) => [node.metadata!.name!, node]))
  return [
    ...apiAddresses.map((address) => ({ address, services: [], ...observe(address, peers, byName, evidence) })),
    ...plan.addresses.map(({ address, services, group, isRouted }): Announcement => {
      const observed = observe(address, plan.groups[group]!, byName, evidence)
      return { address, services, ...(isRouted && observed.state !== 'held' ? { state: 'routed' } : observed) }
    }),
  ]
}

function observe(
  address: string,
  candidates: readonly Candidate[],
  byName: ReadonlyMap<string, Node>,
  { nodeName, avoided, networks, followed, report }: Evidence,
): Pick<Announcement, 'state' | 'holder' | 'candidates'> {
  const mayBeOnNetwork = ({ node, devices }: Candidate): boolean => {
    if (devices) return true
    if (node === nodeName) return networks.some((network) => contains(parseCidr(network), addressOf(address)))
    // An unreachable node may have joined the network since, unless that was this node's own network.
    return (isOnNetwork(byName.get(node) ?? {}, address) ?? true) || (avoided.has(node) && !followed.has(address))
  }
  const near = candidates.filter(mayBeOnNetwork).map(({ node }) => node)
  const others = near.filter((node) => node !== nodeName && verdictOf(byName.get(node)) !== 'dead')
  // An address without an advertisement may have a static route.
  if (candidates.length === 0) return { state: 'unobserved' }
  if (near.length === 0) return { state: 'no-network' }
  const isListening =
    report !== undefined && followed.has(address) && near.includes(nodeName) && !report.isolated?.includes(address)
  if (others.length > 0 && !isListening) return { state: 'unobserved' }
  const holder = near.includes(nodeName) ? report?.holders.find(([held]) => held === address)?.[1] : undefined
  if (holder !== undefined) return { state: 'held', holder }
  // Full peers ignore the bids of edge nodes, which hear all bids.
  const isEdge = (node: string): boolean => isEdgeNode(byName.get(node) ?? {})
  return others.some(isEdge) && !isEdge(nodeName) ? { state: 'unobserved' } : { state: 'unheld', candidates: near }
}
