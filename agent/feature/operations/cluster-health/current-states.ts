import type { ClusterStates } from '../../../../api/object/health/server-state.ts'
import { within } from '../../../../mesh/clock/deadline.ts'
import type { Mesh } from '../../../../mesh/node/index.ts'
import { nodeSilent } from '../../../cluster/warnings.ts'
import { PeerCall } from '../../../framework/peer-rpc.ts'
import { warningIdOf } from '../../../framework/warning.ts'
import type { ClusterFacts, NodeFact, Sighting } from './incident/observation.ts'
import type { IncidentRecord } from './incident/record.ts'
import { failedEarlierIn, statesOf } from './incident/states.ts'

const timeoutMs = 2000

export const sightingsCall = new PeerCall<object, Sighting[]>('health-sightings', timeoutMs)

/**
 * The states for lists, which cannot wait for every node's report. It sends nothing while all nodes are connected. Otherwise
 * it asks the neighbours of the silent nodes, or all nodes if there is no leader to notice a failure behind an idle link.
 */
export async function currentStates(
  observer: string,
  mesh: Mesh,
  facts: ClusterFacts,
  open: readonly IncidentRecord[],
): Promise<ClusterStates> {
  const hasQuorum = mesh.consensus.leadership.leader !== null
  const before = facts.nodes()
  const sites = new Set(before.filter(({ link }) => link === 'down').map(({ site }) => site))
  const asked = before.filter(
    ({ name, site, link, isEdge }) =>
      name !== observer && !isEdge && link !== 'down' && (!hasQuorum || sites.has(site)),
  )
  const unanswered = new Set<string>()
  const ask = async ({ name }: NodeFact): Promise<Sighting[]> => {
    try {
      const response = sightingsCall.ask(mesh.tunnels, mesh.roster.nodeNamed(name)!.key, {})
      return await within(timeoutMs, response, () => new Error('no response'))
    } catch {
      // A node that is starting refuses the call, but its link is open afterwards.
      unanswered.add(name)
      return []
    }
  }
  const sightings = [...facts.sightings(), ...(await Promise.all(asked.map(ask))).flat()]
  const nodes = facts.nodes()
  const symptoms = nodes
    .filter(({ name, link }) => link === 'down' || (link === 'idle' && !hasQuorum && unanswered.has(name)))
    .map(({ name }) => ({ id: warningIdOf(nodeSilent(name), name), warning: nodeSilent(name), nodes: [] }))
  const uncertain = nodes.flatMap(({ name, link }) => (link === 'idle' && unanswered.has(name) ? name : []))
  return statesOf({ observer, hasQuorum, nodes, symptoms, sightings, uncertain }, failedEarlierIn(open))
}
