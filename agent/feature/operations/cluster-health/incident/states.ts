/** The one judgement of servers and sites that people see. Nothing acts on it. Pure. */
import type { ClusterStates, ServerState, ServerStatus } from '../../../../../api/object/health/server-state.ts'
import { type Isolation, ownIsolation } from './isolation.ts'
import { type NodeFact, namesText, type Observation, type Sighting, type Symptom } from './observation.ts'
import type { IncidentRecord } from './record.ts'

export type Evidence = Pick<Observation, 'observer' | 'hasQuorum' | 'nodes' | 'symptoms' | 'uncertain' | 'sightings'>

export const isSilence = ({ id }: Symptom): boolean => id.code === 'node-silent' || id.code === 'edge-silent'

/** The nodes that were already unreachable while there was quorum. */
export const failedEarlierIn = (open: readonly IncidentRecord[]): string[] =>
  open.flatMap((one) => (one.hadQuorum && ['node-down', 'site-cut-off'].includes(one.incident.kind) ? one.failed : []))

export function statesOf(
  seen: Evidence,
  failedEarlier: readonly string[] = [],
): ClusterStates & { isolation?: Isolation } {
  const { observer, nodes, hasQuorum, symptoms, sightings = [] } = seen
  const silent = new Set(symptoms.filter(isSilence).map(({ id }) => id.subject))
  // Only a leader finds out whether an edge node is reachable.
  const isUnheard = ({ name, isEdge }: NodeFact) => silent.has(name) || (isEdge && !hasQuorum)
  const sightingsOf = ({ name }: NodeFact) => sightings.filter(({ node }) => node === name && silent.has(name))
  const isExplained = (node: NodeFact) =>
    sightingsOf(node).length > 0 || (silent.has(node.name) && failedEarlier.includes(node.name))
  const isolation = ownIsolation(seen, isUnheard, isExplained)
  const silentSince = (node: NodeFact) =>
    earliest([node.silentSinceMs, ...sightingsOf(node).map(({ sinceMs }) => sinceMs)])
  const cutMs = earliest(nodes.filter(({ name }) => isolation?.beyond.includes(name)).map(silentSince))
  const bySite = Map.groupBy(nodes, ({ site = '' }) => site)

  const judge = (node: NodeFact): ServerStatus => {
    const { name, site, verdict } = node
    if (isolation?.inside.includes(name))
      return status('cut-off', `${observer} cannot reach ${namesText(isolation.beyond)}`, cutMs)
    if (isolation?.beyond.includes(name)) return status('unknown', `${observer} is cut off and cannot see it`, cutMs)
    if (!isUnheard(node)) return judgeHeard(node, seen)
    const sinceMs = silentSince(node)
    const witnessed = judgeByNeighbours(node, sightingsOf(node), sinceMs)
    if (witnessed) return witnessed
    if (verdict === 'lost')
      return status('lost', 'the site was given up, or has been cut off for too long', node.verdictMs)
    const members = site ? bySite.get(site)! : []
    if (
      members.every(isUnheard) &&
      members.some((one) => silent.has(one.name) && !isolation?.beyond.includes(one.name))
    ) {
      const evidence =
        members.length > 1
          ? 'no server of the site is reachable'
          : "the site's only server is unreachable, and no neighbour can tell whether it runs"
      return status('cut-off', evidence, sinceMs)
    }
    if (!silent.has(name)) return status('unknown', 'edge nodes are not watched without quorum')
    if (verdict === 'dead')
      return status('dead', 'its neighbours get no response from it on the local network', sinceMs)
    return status('unknown', 'it is unreachable, and no neighbour has confirmed whether it runs', sinceMs)
  }
  const servers = new Map(nodes.map((node) => [node.name, judge(node)]))
  const sites = new Map([...bySite].map(([site, own]) => [site, judgeSite(own.map(({ name }) => servers.get(name)!))]))
  return { servers, sites, isolation }
}

function judgeHeard(
  { name, readySinceMs, hasNoStatus, isEdge, verdict, verdictMs }: NodeFact,
  { symptoms, uncertain, hasQuorum }: Evidence,
): ServerStatus {
  // An edge node counts as heard until the leader misses it, which can be well after the verdict.
  if (isEdge && hasNoStatus && verdict === 'dead')
    return status('dead', 'its neighbours get no response from it on the local network', verdictMs)
  const own = symptoms.filter(({ nodes }) => nodes.includes(name))
  const starting = own.find(({ id }) => id.code === 'component-starting')
  if (starting) return status('starting', `its ${starting.id.subject} is still starting`)
  if (uncertain.includes(name) && own.length === 0) return status('unknown', 'it is connected, but has sent no report')
  if (hasNoStatus && hasQuorum) return status('starting', 'its agent is connected, but has not updated its Node yet')
  return status('up', 'its agent is connected', readySinceMs)
}

/** Any sign of life outweighs silence, because the remedy for a dead server can lose the data of a running server. */
function judgeByNeighbours(node: NodeFact, sightings: Sighting[], sinceMs?: number): ServerStatus | undefined {
  const [guard, arp, none] = ['guard', 'arp', 'none'].map((wanted) => sightings.find(({ sign }) => sign === wanted)?.by)
  if (guard)
    return status('agent-not-responding', `${guard} gets its guard's heartbeats, so the server is running`, sinceMs)
  if (arp && node.hasFailedDisk)
    return status('agent-not-responding', 'its guard has reported that the data disk fails', sinceMs)
  // Some network cards answer ARP for a host that is off. After the verdict `dead`, a response means that it has booted.
  if (arp && node.isFenced && node.verdict !== 'dead')
    return status(
      'dead',
      "its guard's heartbeats have stopped and its site has excluded it, although its address answers ARP",
      sinceMs,
    )
  if (arp) return status('agent-not-responding', `the server answers ${arp} on the local network (ARP)`, sinceMs)
  return none ? status('dead', `${none} gets no response from it on the local network`, sinceMs) : undefined
}

/** A site has the first of these states that any of its servers has. */
const siteStates: ServerState[] = ['up', 'starting', 'lost', 'cut-off', 'agent-not-responding', 'unknown', 'dead']

function judgeSite(servers: ServerStatus[]): ServerStatus {
  const state = siteStates.find((wanted) => servers.some((one) => one.state === wanted))!
  const alike = servers.filter((one) => one.state === state)
  const times = alike.flatMap(({ since }) => since ?? []).sort()
  if (state === 'up') return { state, since: times[0], evidence: `${alike.length}/${servers.length} servers are up` }
  return { ...alike[0]!, since: times.at(-1) }
}

function status(state: ServerState, evidence: string, sinceMs?: number): ServerStatus {
  return { state, since: sinceMs ? new Date(sinceMs).toISOString() : undefined, evidence }
}

const earliest = (times: (number | undefined)[]): number | undefined =>
  times.filter((ms) => ms !== undefined).sort((a, b) => a - b)[0]
