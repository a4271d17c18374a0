import { type NodeKey, openNodeKey } from '../../../../../mesh/identity/node-key.ts'
import { parseToken } from '../../../../../mesh/identity/token.ts'
import { type ClusterAddresses, clusterAddresses } from '../../../../cluster/assignment/cluster-addresses.ts'
import { explainingJoin } from '../../../../cluster/assignment/join-status.ts'
import { type NodeAssignment, readAssignment } from '../../../../cluster/assignment/node-assignment.ts'
import { assertAgrees } from '../../../../cluster/assignment/requested-assignment.ts'
import { recordMembership } from '../../../../cluster/first-start.ts'
import { assertTokenFits, type JoinOrCreateOptions, joinWith } from '../../../../cluster/join-or-create.ts'
import { NodeRemovedError } from '../../../../cluster/leave.ts'
import { activateNextState } from '../../../../cluster/recovery/next-state.ts'
import { findToken, namedToken } from '../../../../cluster/token-source.ts'
import { assertFreeSpace } from '../../../../framework/disk-space.ts'
import type { Started } from '../../../../framework/feature.ts'
import type { RunningFeatures } from '../../../../framework/lifecycle/running-features.ts'
import { ClusterRanges } from '../../../../network/address/cluster-ranges.ts'
import { firstRoster, StoredRoster } from './stored-roster.ts'

type Needs = Omit<JoinOrCreateOptions, 'nodeKey'> & { running: RunningFeatures }

interface Joined {
  assignment: NodeAssignment
  roster: StoredRoster
}

/** Resumes an edge node's membership, or joins with its token. */
export async function start(
  node: Needs,
): Promise<Started<Joined & { nodeKey: NodeKey; addresses: ClusterAddresses; ranges: ClusterRanges }>> {
  const nodeKey = await openNodeKey(node.directory.nodeKey)
  await activateNextState(node.directory, node.log)
  const { assignment, roster } =
    (await resume(node)) ?? (await explainingJoin(node, (retrying) => join({ ...node, nodeKey, retrying })))
  await recordMembership({ ...node, assignment })
  const ranges = new ClusterRanges(assignment, assignment.nodeNumber)
  return {
    gives: { nodeKey, assignment, roster, ranges, addresses: clusterAddresses(assignment, assignment.nodeNumber) },
    status: () => ({ node: assignment.nodeName, cluster: assignment.clusterName }),
  }
}

async function resume({ options, directory }: Needs): Promise<Joined | undefined> {
  const [assignment, roster] = [await readAssignment(directory.assignment), await StoredRoster.read(directory.roster)]
  if (assignment === undefined || roster === undefined) return undefined
  if (assignment.removed && assignment.notice === undefined) throw new NodeRemovedError()
  assertAgrees(options, assignment)
  const token = await namedToken({ flag: options.join.token, env: process.env })
  if (token !== undefined) assertTokenFits(token, assignment, roster.clusterKey, 'edge')
  return { assignment, roster }
}

async function join(enter: JoinOrCreateOptions): Promise<Joined> {
  const { options, directory } = enter
  await assertFreeSpace(directory.root)
  const sources = {
    flag: options.join.token,
    env: process.env,
    installed: directory.joinToken,
    executable: process.execPath,
  }
  const token = await findToken(sources)
  if (token === undefined) throw new Error(`${directory.assignment} is missing: join again with an edge token`)
  const roster = new StoredRoster(directory.roster, parseToken(token.text).clusterKey, { revision: 0, entries: [] })
  const { assignment } = await joinWith(enter, token, (joined) => {
    roster.update(firstRoster(joined))
    return roster.save()
  })
  return { assignment, roster }
}
