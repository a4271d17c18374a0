import type { OwnCluster } from '../../../../mesh/identity/rejoin/rejoin.ts'
import type { Started } from '../../../framework/feature.ts'
import type { EdgeMesh } from '../../sites/edge/index.ts'
import { assertTokenApplies, type ReturningNeeds, ReturningNode } from './returning-node.ts'

export async function start(node: ReturningNeeds & { mesh: EdgeMesh }): Promise<Started> {
  const { roster, uplink } = node.mesh
  const describe = async (): Promise<OwnCluster> => ({
    clusterKey: roster.clusterKey,
    recoveryPublicKey: roster.current.recoveryPublicKey,
    lineages: node.assignment.lineages ?? [],
    lockouts: 0,
    neededJoinKey: undefined,
    hasQuorum: uplink.hasQuorum,
    // The roster of a restored cluster lacks its awaited nodes, so it must not count as a report of removals.
    revision: node.assignment.lineages?.length ? 0 : roster.current.revision,
    nodes: roster.nodes.map(({ key }) => key),
  })
  const returning = new ReturningNode(node, {
    hasQuorum: () => uplink.hasQuorum,
    describe,
    checkToken: async (token) => assertTokenApplies(token, await describe(), 'edge'),
    nextState: (joined) => ({ roster: roster.textAfter(joined) }),
  })
  return { ...returning.started, warnings: () => returning.warnings }
}
