/** Lists an address that does not serve under the incident that explains it. Pure. */
import { type Warning, warningName } from '../../../../framework/warning.ts'
import type { Incident } from '../shared/health.ts'
import { byUrgency } from '../shared/rank.ts'
import { namesText, type Observation } from './observation.ts'

/** By the reason of an outage: the warnings of the address or of its servers that say more. */
const causeCodes: Record<string, string[]> = {
  'no-network': ['api-address-unreachable'],
  unannounced: ['address-taken', 'address-responder-failing', 'announcement-failed', 'ingress-failed'],
  'no-proxy': ['ingress-failed', 'ingress-port-taken'],
}

type Unserved = Warning & Required<Pick<Warning, 'unserved'>>

function explains({ details }: Incident, { subject: own, unserved, aboutNodes = [] }: Unserved): boolean {
  const { address, reason, workloads } = unserved
  return details.some(({ code, subject, node }) => {
    if (workloads.includes(subject)) return code !== 'workload-moved' && code !== 'address-down'
    // A mistake in the object itself, such as a wrong port.
    if (subject === own) return code !== 'address-down' && ['no-ready-pod', 'no-port'].includes(reason)
    return causeCodes[reason]?.includes(code) && (node ? aboutNodes.includes(node) : subject === address)
  })
}

/** Addresses that fail for one reason, such as a new subnet or a common workload. */
function haveOneCause({ unserved: a }: Unserved, { unserved: b }: Unserved): boolean {
  if (a.reason !== b.reason) return false
  return a.reason === 'no-network' || (a.reason in causeCodes ? a.address === b.address : sharesWorkload(a, b))
}

const sharesWorkload = (a: Unserved['unserved'], b: Unserved['unserved']): boolean =>
  a.workloads.some((workload) => b.workloads.includes(workload))

/** Failed servers have claimed their addresses by now. This also finds the workloads that have no warning yet. */
export function withAddresses(incidents: readonly Incident[], seen: Observation): Incident[] {
  const { symptoms } = seen
  const warnings = new Map(
    symptoms.flatMap(({ id, warning }) => (warning.unserved ? [[warningName(id), warning as Unserved]] : [])),
  )
  const pending = incidents.filter(({ acknowledged }) => !acknowledged)
  const { addresses = [], others = [] } = Object.groupBy(pending, ({ id }) =>
    warnings.has(id) ? 'addresses' : 'others',
  )
  const followers = new Map<Incident, Incident[]>()
  const roots: Incident[] = []
  for (const incident of addresses) {
    const warning = warnings.get(incident.id)!
    const cause =
      others.find((other) => explains(other, warning)) ??
      roots.find(({ id }) => haveOneCause(warnings.get(id)!, warning))
    if (cause) followers.getOrInsert(cause, []).push(incident)
    else roots.push(incident)
  }
  const folded = new Set([...followers.values()].flat())
  return incidents
    .filter((incident) => !folded.has(incident))
    .map((one) => ({ ...withFollowers(one, followers.get(one)), ...(roots.includes(one) && placeOf(one, seen)) }))
    .sort(byUrgency)
}

/** The nodes that the warning names, or else those that report it. Their sites are not healthy. */
function placeOf({ id }: Incident, seen: Observation): Pick<Incident, 'nodes' | 'sites'> {
  const { warning, nodes: reporters } = seen.symptoms.find((one) => warningName(one.id) === id)!
  const nodes = warning.aboutNodes?.length ? [...warning.aboutNodes] : reporters
  const sites = seen.nodes.flatMap(({ name, site }) => (site && nodes.includes(name) ? site : []))
  return { nodes, sites: [...new Set(sites)] }
}

function withFollowers(cause: Incident, followers?: readonly Incident[]): Incident {
  if (!followers) return cause
  const line =
    followers.length === 1
      ? followers[0]!.title
      : `${followers.length} published addresses do not serve: ${namesText(followers.map(({ subject }) => subject))}`
  return {
    ...cause,
    severity: 'critical',
    consequences: [line, ...cause.consequences],
    details: [...cause.details, ...followers.flatMap(({ details }) => details)],
  }
}
