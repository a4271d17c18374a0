/** The health of one namespace. It is built from that namespace's warnings, because an incident's texts name other namespaces too. Pure. */
import { type Warning, warningKindOf, warningName } from '../../../framework/warning.ts'
import { factPlurals } from './incident/impact.ts'
import { namesText } from './incident/observation.ts'
import type { Outage } from './incident/outages.ts'
import type { ClusterHealth, Incident, Loss, Risk } from './shared/health.ts'
import { byUrgency } from './shared/rank.ts'
import { stateOf } from './summary.ts'

export interface HealthFindings {
  health: ClusterHealth
  /** The warnings and risks from which `health` was built. */
  warnings: readonly Warning[]
  outages: readonly Outage[]
}

type Entry = Pick<Warning, 'code' | 'subject'>
type Shown = Entry & Pick<Warning, 'severity' | 'text' | 'remedy'>

const causeTexts: Partial<Record<Incident['kind'], string>> = {
  'node-down': 'a server is down',
  'site-cut-off': 'a site is cut off',
  isolated: 'a server is isolated',
  'disk-full': 'a disk is full',
}

export function namespaceHealth({ health, warnings, outages }: HealthFindings, namespace: string): ClusterHealth {
  const known = new Map([...warnings, ...outages.map(({ warning }) => warning)].map((one) => [keyOf(one), one]))
  const shownOf = (entry: Entry & { text: string }): Shown[] => {
    const warning = known.get(keyOf(entry))
    if (warning) return warning.namespace === namespace ? [withOwnTexts(warning, namespace)] : []
    return entry.subject.startsWith(`${namespace}/`) ? shownFact(entry) : []
  }
  const listed = health.incidents.flatMap((incident) =>
    incident.details.flatMap(shownOf).map((shown) => incidentOf(shown, incident)),
  )
  const incidents = [...new Map(listed.map((one) => [one.id, one])).values()].sort(byUrgency)
  const textsOf = (entry: Risk | Loss): Omit<Risk, 'accepted'>[] =>
    shownOf(entry).map(({ code, subject, text, remedy }) => ({
      id: warningName({ code, subject }),
      code,
      subject,
      text,
      remedy,
    }))
  const starting = outages.flatMap(({ isStarting, warning }) =>
    isStarting && warning.namespace === namespace ? warning.subject : [],
  )
  const isUnreported = health.sites.some(({ nodes }) => nodes.some(({ state }) => state === 'unknown'))
  const unknown = [
    ...(health.hasQuorum
      ? []
      : [`${health.node} has no quorum, so the state of workloads and volumes may be out of date`]),
    ...(isUnreported ? ['some nodes have sent no complete report'] : []),
  ]
  const settled = stateOf(incidents, unknown.length > 0)
  if (starting.length > 0) unknown.push(`the pods of ${namesText(starting)} are still starting`)
  const { cluster, node, time, hasQuorum, risks = [], losses = [] } = health
  return {
    cluster,
    namespace,
    node,
    time,
    hasQuorum,
    incidents,
    unknown,
    state: settled === 'healthy' && starting.length > 0 ? 'unknown' : settled,
    sites: [],
    addresses: health.addresses?.filter((one) => one.namespace === namespace),
    risks: risks.flatMap((one) => textsOf(one).map((texts) => ({ ...texts, accepted: one.accepted }))),
    losses: losses.flatMap((one) =>
      textsOf(one).map((texts) => ({ ...texts, volume: one.volume, from: one.from, until: one.until })),
    ),
  }
}

const keyOf = ({ code, subject }: Entry): string => `${code} ${subject}`

/** Other texts may name a second party, such as the owner of a host name or a port. */
function withOwnTexts(warning: Warning, namespace: string): Shown {
  const { code, subject, severity } = warning
  const kind = warningKindOf(code)
  if (kind?.isForTenants) return warning
  const text = `${subject || namespace}: ${kind?.summary ?? 'An administrator can see the details.'}`
  return { code, subject, severity, text, remedy: kind?.remedy ?? 'Ask an administrator.' }
}

/** What the failure of a server has done to one workload or PVC. */
function shownFact({ code, subject, text }: Entry & { text: string }): Shown[] {
  const isDown = code === 'workload-unavailable'
  if (!isDown && !Object.hasOwn(factPlurals, code)) return []
  const remedy = 'ask an operator of the cluster about the server'
  return [{ code, subject, text, remedy, severity: isDown ? 'critical' : 'warning' }]
}

function incidentOf({ code, subject, severity, text, remedy }: Shown, whole: Incident): Incident {
  const isCause = whole.code === code && whole.subject === subject
  const cause = causeTexts[whole.kind]
  return {
    id: warningName({ code, subject }),
    kind: 'other',
    code,
    subject,
    severity: isCause ? whole.severity : severity,
    state: whole.state,
    acknowledged: whole.acknowledged,
    isLoss: isCause ? whole.isLoss : undefined,
    title: text,
    remedy,
    since: whole.since,
    nodes: [],
    sites: [],
    consequences: cause ? [`related: ${cause} (${namesText(whole.nodes)})`] : [],
    details: [{ code, subject, text }],
  }
}
