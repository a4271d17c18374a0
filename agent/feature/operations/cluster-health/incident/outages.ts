/** Adds what the API says about workloads right now, because their warnings come only after minutes. Pure. */
import type { Warning } from '../../../../framework/warning.ts'
import type { Incident } from '../shared/health.ts'
import { rankOf } from '../shared/rank.ts'
import { faultOf } from './declared.ts'
import { describeAlone } from './describe.ts'
import { namesText, type Observation } from './observation.ts'

/** An application that is down, and the nodes of its pods. */
export interface Outage {
  warning: Warning
  nodes: string[]
  /** Its pods are starting normally, which is not an incident. */
  isStarting?: boolean
  /** The failure of a server cannot be the cause. */
  isOwnFault?: boolean
}

export function withOutages(known: readonly Incident[], outages: readonly Outage[], seen: Observation): Incident[] {
  const placeOf = ({ nodes }: Outage): Pick<Incident, 'nodes' | 'sites'> => ({
    nodes,
    sites: [...new Set(seen.nodes.flatMap(({ name, site }) => (site && nodes.includes(name) ? site : [])))],
  })
  const placed = known.map((incident): Incident => {
    const outage = outages.find(({ warning }) => warning.subject === incident.subject)
    if (!outage) return incident
    const { code, text: title, remedy } = outage.warning
    return { ...incident, ...placeOf(outage), ...(code === incident.code && { title, remedy }), severity: 'critical' }
  })
  // An address that is down does not say which selector or port is wrong. `withAddresses` lists it under the outage.
  const listed = new Set(
    known.flatMap(({ details, acknowledged }) =>
      details.flatMap(({ code, subject }) =>
        code === 'workload-moved' || (code === 'address-down' && !acknowledged) ? [] : subject,
      ),
    ),
  )
  const mayExplain = ({ kind, acknowledged, details, nodes, sites }: Incident, outage: Outage): boolean => {
    if (acknowledged || outage.isOwnFault) return false
    if (kind === 'other' && !details.some((one) => faultOf(one) === 'runtime')) return false
    // A pod without a node may need the failed server, and a pod beside that server may need its database.
    if (outage.nodes.length === 0 || outage.nodes.some((node) => nodes.includes(node))) return true
    return placeOf(outage).sites.some((site) => sites.includes(site))
  }
  const byCause = Map.groupBy(
    outages.filter(({ warning, isStarting }) => !isStarting && !listed.has(warning.subject)),
    (outage) => placed.find((incident) => mayExplain(incident, outage)),
  )
  const separate = (byCause.get(undefined) ?? []).map((outage): Incident => {
    const { code, subject } = outage.warning
    const incident = describeAlone({ ...outage, id: { code, subject } })
    return { ...incident, ...placeOf(outage), severity: 'warning', acknowledged: false }
  })
  const extended = placed.map((incident) => withSuspected(incident, byCause.get(incident)))
  return [...extended, ...separate].sort((a, b) => rankOf(a) - rankOf(b))
}

function withSuspected(incident: Incident, outages?: readonly Outage[]): Incident {
  if (!outages) return incident
  const details = outages.map(({ warning: { code, subject, text } }) => ({ code, subject, text }))
  const names = namesText(details.map(({ subject }) => subject))
  const line = details.length === 1 ? details[0]!.text : `${details.length} workloads have no ready pod: ${names}`
  return {
    ...incident,
    consequences: [...incident.consequences, `possibly related: ${line}`],
    details: [...incident.details, ...details],
  }
}
