import type { LocalApi } from '../../../../api/local/local-api.ts'
import { pods } from '../../../../api/schema/generated/resources.ts'
import { addedRanges, addRanges } from '../../../cluster/assignment/added-ranges.ts'
import type { OpenCluster } from '../../../cluster/cluster.ts'
import { AdminRefusal, handle } from '../../../framework/admin-rpc.ts'
import type { Started } from '../../../framework/feature.ts'
import type { Peers } from '../../../framework/peer-rpc.ts'
import {
  type FamilyRanges,
  familyRanges,
  hasIpv6,
  type RangeSettings,
} from '../../../network/address/cluster-ranges.ts'
import { type OwnNode, ownFamilies, ownProblems, startOwnNode } from './own-node.ts'
import { checkCall, familiesCall } from './peer-rpc.ts'
import { type Enabled, enableCall, type Ipv6Status, type NodeFamilies, statusCall } from './rpc.ts'

interface Needs extends OwnNode {
  cluster: OpenCluster
  localApi: LocalApi
}

export async function start(node: Needs): Promise<Started> {
  return {
    ...startOwnNode(node, () => addedRanges(node.cluster.membership)),
    admin: [
      handle(statusCall, () => status(node)),
      handle(enableCall, ({ isDryRun, ...asked }) => enable(node, asked, isDryRun === true)),
    ],
  }
}

const peersOf = ({ mesh, cluster }: Needs): Peers => ({
  links: mesh.links,
  tunnels: mesh.tunnels,
  members: () => cluster.membership.nodes,
})

/** Includes ranges that are stored, but that this node has not adopted yet. */
const settingsOf = ({ assignment, cluster }: Needs): RangeSettings => ({
  ...assignment,
  secondary: assignment.secondary ?? addedRanges(cluster.membership),
})

/** The change is one write, so an interruption leaves the cluster either unchanged or on its way to dual stack. */
async function enable(node: Needs, asked: Partial<FamilyRanges>, isDryRun: boolean): Promise<Enabled> {
  const { poolsOf, readPools } = await import('../load-balancer/index.ts')
  const { obstacles, plannedRanges, poolOverlaps } = await import('./plan.ts')
  const { membership } = node.cluster
  const plan = () => plannedRanges(settingsOf(node), asked, membership.nodes.at(-1)?.number ?? 0)
  const ranges = plan()
  if (hasIpv6(settingsOf(node))) return { ranges, wasEnabled: true }
  const results = await checkCall.askAll(peersOf(node), ranges, () => ownProblems(node, ranges))
  const pools = readPools(await poolsOf(node.localApi.client('system:skein:ipv6')), [])
  const names = membership.nodes.map(({ name }) => name)
  const problems = [...poolOverlaps(ranges, pools), ...obstacles(names, results)]
  if (problems.length > 0)
    throw new AdminRefusal(`IPv6 cannot be enabled, and nothing was changed. ${problems.join('; ')}`)
  if (isDryRun) return { ranges, wasEnabled: false }
  await addRanges(membership, ranges)
  // Refuses if another administrator has stored other ranges meanwhile.
  return { ranges: plan(), wasEnabled: false }
}

async function status(node: Needs): Promise<Ipv6Status> {
  const ranges = familyRanges(settingsOf(node))
  if (ranges.length === 1) return { ranges, nodes: [], singleStackPods: [] }
  const results = await familiesCall.askAll(peersOf(node), null, async () => ownFamilies(node))
  const nodes = node.cluster.membership.nodes.map(({ name }): NodeFamilies => {
    const result = results.find(({ peer }) => peer.name === name)
    if (result === undefined || result.error !== undefined) return { node: name, state: 'unreachable', podCidrs: [] }
    const { podCidrs, problem } = result.response
    return { node: name, state: problem ? 'failed' : podCidrs.length === 2 ? 'ready' : 'pending', podCidrs, problem }
  })
  const { items } = await node.localApi.client('system:skein:ipv6').resource(pods).list({ resourceVersion: '0' })
  const singleStackPods = items
    .filter(({ spec, status }) => !spec?.hostNetwork && status?.phase === 'Running' && status.podIPs?.length === 1)
    .map(({ metadata }) => `${metadata!.namespace}/${metadata!.name}`)
  return { ranges, nodes, singleStackPods }
}
