/** Adds what the API says about workloads right now, because their warnings come only after minutes. Pure. */
import type { Warning } from '../../../../framework/warning.ts'
import type { Incident } from '../shared/health.ts'
import { describeAlone } from './describe.ts'
import { rankOf } from './group.ts'
import type { Observation } from './observation.ts'

/** A workload without a ready pod, and the nodes of its pods. */
export interface Outage {
  warning: Warning
  nodes: string[]
  /** Its pods are starting normally, which is not an incident. */
  isStarting?: boolean
}

export function withOutages(known: readonly Incident[], outages: readonly Outage[], seen: Observation): Incident[] {
  const placeOf = ({ nodes }: Outage): Pick<Incident, 'nodes' | 'sites'> => ({
    nodes,
    sites: [...new Set(seen.nodes.flatMap(({ name, site }) => (site && nodes.includes(name) ? site : [])))],
  })
  const placed = known.map((incident): Incident => {
    const outage = outages.find(({ warning }) => warning.subject === incident.subject)
    return outage ? { ...incident, ...placeOf(outage), severity: 'critical' } : incident
  })
  // Pods are being replaced while a cause is open, and its incident lists their workloads.
  const isSettled = known.every(({ kind, acknowledged }) => kind === 'other' || acknowledged)
  const listed = new Set(
    known.flatMap(({ details }) => details.flatMap(({ code, subject }) => (code === 'workload-moved' ? [] : subject))),
  )
  const recent = outages
    .filter(({ warning, isStarting }) => isSettled && !isStarting && !listed.has(warning.subject))
    .map((outage): Incident => {
      const { code, subject } = outage.warning
      const incident = describeAlone({ ...outage, id: { code, subject } })
      return { ...incident, ...placeOf(outage), severity: 'warning', acknowledged: false }
    })
  return [...placed, ...recent].sort((a, b) => rankOf(a) - rankOf(b))
}
