/** What full peers and edge nodes both do: check their host, and adopt the ranges that the cluster has gained. */
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { NodeMesh } from '../../../../mesh/node/index.ts'
import { type NodeAssignment, writeAssignment } from '../../../cluster/assignment/node-assignment.ts'
import type { ClusterView } from '../../../cluster/cluster.ts'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import type { Started } from '../../../framework/feature.ts'
import { Reconciler } from '../../../framework/reconciler.ts'
import type { ClusterRanges, FamilyRanges } from '../../../network/address/cluster-ranges.ts'
import type { Nftables } from '../../../network/nftables/nftables.ts'
import { checkHost } from '../../../network/pod-network/pod-network.ts'
import type { SecondaryState } from '../../../network/pod-network/secondary-family.ts'
import { checkCall, familiesCall, type OwnFamilies } from './peer-rpc.ts'

export interface OwnNode {
  assignment: NodeAssignment
  directory: DataDirectory
  ranges: ClusterRanges
  mesh: NodeMesh
  cluster: ClusterView
  nftables: Nftables
  secondaryFamily: SecondaryState
  log: Logger
}

/** Uses the kernel modules that the Service rules need. It is one transaction, so no packet ever sees the table. */
const trialRules = `table ip6 skein-trial {
  chain translate { type nat hook postrouting priority srcnat; fib daddr type local masquerade; }
  chain refuse { reject; }
}
delete table ip6 skein-trial
`

/** Why this node cannot use the ranges. A range that would hide a part of the host's network counts too. */
export async function ownProblems({ nftables }: OwnNode, ranges: FamilyRanges): Promise<string[]> {
  const { errors, warnings } = checkHost(ranges)
  if (errors.length + warnings.length > 0) return [...errors, ...warnings]
  return nftables.run(trialRules).then(
    () => [],
    ({ message }: Error) => [`the kernel's nftables lacks IPv6 support (${message.split('\n')[0]})`],
  )
}

export function ownFamilies({ ranges, secondaryFamily: { active, warnings } }: OwnNode): OwnFamilies {
  return { podCidrs: ranges.all('podCidr').slice(0, active ? 2 : 1), problem: warnings[0]?.text }
}

export function startOwnNode(node: OwnNode, added: () => FamilyRanges | undefined): Started {
  const { assignment, directory, ranges, mesh, log } = node
  checkCall.serve(mesh.tunnels, (asked) => ownProblems(node, asked))
  familiesCall.serve(mesh.tunnels, async () => ownFamilies(node))
  let isSaved = assignment.secondary !== undefined
  const reconciler = new Reconciler({
    async reconcile() {
      const secondary = added()
      if (isSaved || secondary === undefined) return
      if (assignment.secondary === undefined) ranges.add(secondary)
      await writeAssignment(directory.assignment, assignment)
      isSaved = true
    },
    failed: ({ message }) => log.warn("the cluster's IPv6 ranges were not saved; trying again", { error: message }),
    retry: { firstMs: 1000, maxMs: 60_000 },
  })
  const unfollow = node.cluster.membership.onChange(() => {
    if (!isSaved && added() !== undefined) reconciler.wake()
  })
  return { runnables: [{ runsOn: 'every-node', reconciler }], stop: async () => unfollow() }
}

export async function startOnEdge(
  node: OwnNode & { roster: { current: { addedRanges?: FamilyRanges } } },
): Promise<Started> {
  return startOwnNode(node, () => node.roster.current.addedRanges)
}
