/** The health of the cluster and of each site. Pure. */

import { componentStarting } from '../../../framework/warnings.ts'
import { withAddresses } from './incident/addresses.ts'
import { groupIncidents } from './incident/group.ts'
import { type NodeFact, namesText, type Observation } from './incident/observation.ts'
import { type Outage, withOutages } from './incident/outages.ts'
import type { IncidentRecord } from './incident/record.ts'
import { failedEarlierIn, statesOf } from './incident/states.ts'
import { lossesOf } from './losses.ts'
import type { ClusterHealth, HealthState, Incident, NodeHealth, SiteHealth } from './shared/health.ts'

export function clusterHealth(
  cluster: string,
  seen: Observation,
  open: readonly IncidentRecord[],
  outages: readonly Outage[] = [],
): ClusterHealth {
  const { observer, hasQuorum, nodes, uncertain } = seen
  // A starting node is listed as unknown, until its start has lasted long enough to be recorded.
  const isNormalStart = ({ code, since, nodes }: Incident): boolean =>
    code === componentStarting.kind.code && !since && nodes.some((name) => uncertain.includes(name))
  const grouped = groupIncidents(seen, open).flatMap(({ incident }) => (isNormalStart(incident) ? [] : incident))
  const incidents = withAddresses(hasQuorum ? withOutages(grouped, outages, seen) : grouped, seen)
  const isIn = (kind: Incident['kind'], node: string) =>
    incidents.some((one) => one.kind === kind && one.state === 'open' && one.nodes.includes(node))
  const nodeState = ({ name, isEdge }: NodeFact): NodeHealth['state'] => {
    if (isIn('node-down', name)) return 'down'
    if (isIn('site-cut-off', name)) return 'cut-off'
    return uncertain.includes(name) || (isEdge && !hasQuorum) ? 'unknown' : 'up'
  }
  const states = statesOf(seen, failedEarlierIn(open))
  const byName = (a: { name: string }, b: { name: string }) => a.name.localeCompare(b.name, 'en', { numeric: true })
  const sites = [...Map.groupBy(nodes.toSorted(byName), ({ site = '' }) => site)].map(([name, members]): SiteHealth => {
    const own = incidents.filter((one) => members.some((node) => one.nodes.includes(node.name)))
    const listed = members.map((one) => ({
      name: one.name,
      state: nodeState(one),
      status: states.servers.get(one.name)!,
      voter: one.isVoter,
      version: one.version,
    }))
    const isCutOff = own.some(({ code, state }) => code === 'site-cut-off' && state === 'open')
    const isUnsure = listed.some(({ state }) => state === 'unknown')
    return {
      name,
      state: isCutOff ? 'cut-off' : stateOf(own, isUnsure),
      status: states.sites.get(name)!,
      nodes: listed,
    }
  })
  const unreported = nodes.filter((node) => nodeState(node) === 'unknown').map(({ name }) => name)
  const unknown = [
    ...(hasQuorum ? [] : [`${observer} has no quorum, so the state of workloads and volumes may be out of date`]),
    ...(unreported.length > 0 ? [`there is no complete report from ${namesText(unreported)}`] : []),
  ]
  const starting = hasQuorum ? outages.flatMap(({ isStarting, warning }) => (isStarting ? warning.subject : [])) : []
  const settled = stateOf(incidents, unknown.length > 0)
  // Scripts wait for `healthy`, and then expect the workloads to serve.
  const state = settled === 'healthy' && starting.length > 0 ? 'unknown' : settled
  if (starting.length > 0) unknown.push(`the pods of ${namesText(starting)} are still starting`)
  const cutOff = incidents.filter((one) => one.kind === 'site-cut-off' && one.state === 'open')
  if (cutOff.length > 0)
    unknown.push(`the pods in ${namesText(cutOff.map(({ subject }) => subject))} may still be running`)
  const time = new Date(seen.nowMs).toISOString()
  return {
    cluster,
    node: observer,
    time,
    state,
    hasQuorum,
    sites: sites.sort(byName),
    incidents,
    unknown,
    risks: [],
    losses: lossesOf(seen),
  }
}

export function stateOf(incidents: readonly Incident[], isUnsure: boolean): HealthState {
  const pending = incidents.filter(({ acknowledged }) => !acknowledged)
  if (pending.some(({ severity }) => severity === 'critical')) return 'critical'
  if (isUnsure) return 'unknown'
  return pending.length > 0 ? 'warning' : 'healthy'
}
