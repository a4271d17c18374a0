/** Combines the plan with what this node knows about itself. Pure. */
import { isEdgeNode } from '../../../../../api/object/edge-node.ts'
import { contains, formatCidr, parseAddress, parseCidr } from '../../../../network/address/address.ts'
import { reportOf } from '../../../../network/ownership/node-report.ts'
import type { BgpPlan } from '../model/plan.ts'
import { type Announced, announcedBy, type NodeFacts } from './announcements.ts'
import type { Configuration, Neighbour } from './configuration.ts'
import { gatewaysOf, type HostNetwork, pathTo, reachedNetworks } from './host-network.ts'

export interface Surroundings extends Omit<NodeFacts, 'takenAddresses'> {
  host: HostNetwork
  /** The pod, Service and node ranges. */
  clusterRanges: string[]
  /** Where other nodes and rendezvous are reached. Host names are skipped. */
  meshHosts: string[]
  hasOtherBird: boolean
}

export interface DesiredState extends Configuration, Announced {
  /** Why a peer gets no session, by its name. */
  obstacles: Map<string, string>
}

/** Each BIRD removes the kernel routes that another BIRD has installed. */
const otherBird =
  "another BIRD runs on the node and would lose its routes: remove the peer's annotation skein.local/import-routes"

export function desiredState(
  plan: BgpPlan,
  surroundings: Surroundings,
  previous: readonly Neighbour[] = [],
): DesiredState {
  const { nodeName, host, access, clusterRanges } = surroundings
  const obstacles = new Map<string, string>()
  const neighbours: Neighbour[] = []
  for (const peer of plan.peers.filter(({ nodes }) => nodes.includes(nodeName))) {
    const path = pathTo(
      peer,
      host,
      previous.find(({ name }) => name === peer.name),
    )
    if (typeof path === 'string') obstacles.set(peer.name, path)
    else if (surroundings.hasOtherBird && peer.imports.length > 0) obstacles.set(peer.name, otherBird)
    else neighbours.push({ ...peer, ...path })
  }
  const parsed = (texts: string[]) => [...new Set(texts)].map(parseAddress).filter((address) => address !== undefined)
  // An edge node could withdraw any Service's address by reporting it as its own.
  const ofNodes = access
    .nodes()
    .filter((node) => !isEdgeNode(node))
    .flatMap((node) => [...(node.status?.addresses ?? []).map(({ address }) => address), ...reportOf(node).addresses])
  const takenAddresses = parsed([...ofNodes, ...gatewaysOf(host), ...neighbours.map(({ address }) => address)])
  const announced = announcedBy(neighbours.length > 0 ? plan.advertisements : [], { ...surroundings, takenAddresses })
  const hosts = [...takenAddresses, ...parsed(surroundings.meshHosts)].map((address) => ({
    address,
    prefixLength: address.length * 8,
  }))
  // Routes to single pods are left out, or every new pod would reconfigure BIRD.
  const inner = clusterRanges.map(parseCidr)
  const outer = [...hosts, ...reachedNetworks(host)].filter(
    ({ address, prefixLength }) =>
      !inner.some((range) => range.prefixLength <= prefixLength && contains(range, address)),
  )
  const protectedNetworks = [...clusterRanges, ...outer.map(formatCidr), ...announced.servicePrefixes]
  return { nodeName, neighbours, obstacles, protectedNetworks, ...announced }
}
