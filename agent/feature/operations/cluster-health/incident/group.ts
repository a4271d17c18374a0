/** Groups warnings and facts under their causes. Every warning ends up in exactly one incident. Pure. */
import { type WarningId, warningKey, warningName } from '../../../../framework/warning.ts'
import { rankOf } from '../shared/rank.ts'
import { type Cause, findCauses } from './causes.ts'
import { causesOf } from './declared.ts'
import { describe } from './describe.ts'
import { explains } from './explains.ts'
import { followersOf, groupFaults, maxLeadMs } from './faults.ts'
import { beyondCut, isMove, withoutAgent } from './impact.ts'
import type { Group, Observation, Symptom } from './observation.ts'
import type { IncidentRecord } from './record.ts'
import { failedEarlierIn } from './states.ts'

/** A consequence that outlasts its cause by more than this becomes an incident of its own. */
const maxRecoveryMs = 10 * 60_000

/** @param open the records of the incidents that are not resolved */
export function groupIncidents(seen: Observation, open: readonly IncidentRecord[]): Group[] {
  const { nowMs, hasQuorum, nodes } = seen
  // Both sides of a cut may have a record. The last one counts: that of the side with quorum, or else the oldest.
  const records = new Map(
    open
      .toSorted((a, b) => Number(a.hadQuorum) - Number(b.hadQuorum) || b.sinceMs - a.sinceMs)
      .map((one) => [one.incident.id, one]),
  )
  const recordOf = (id: WarningId) => records.get(warningName(id))
  const active = findCauses(seen, failedEarlierIn(open))
  const causes = [...active, ...endedCauses([...records.values()], active, seen)]
  const allFailed = causes.flatMap(({ kind, failed }) => (kind === 'disk-full' ? [] : failed))
  const left = new Set(seen.symptoms).difference(new Set(active.flatMap(({ signs }) => signs)))
  const isAcknowledged = (id: WarningId) => seen.acknowledged.has(warningKey(id))
  const listed = new Set(seen.symptoms.map(({ id }) => warningKey(id)))
  const groups = causes.flatMap((cause): Group[] => {
    const { kind, warningId, failed, signs } = cause
    const isRecovering = signs.length === 0
    const sinceMs = recordOf(warningId)?.sinceMs ?? nowMs
    const impact = seen.impact(failed, { areLost: !isRecovering && kind !== 'disk-full', sinceMs })
    // A side without quorum could not tell whether the others had failed, so their pods say nothing about its recovery.
    if (isRecovering && !recordOf(warningId)!.hadQuorum) impact.facts = []
    const hasCostQuorum = !hasQuorum && nodes.some(({ name, isVoter }) => isVoter && failed.includes(name))
    const isOfSite = ({ code }: WarningId) => code === 'site-cut-off'
    const acknowledged =
      isRecovering || (isOfSite(warningId) && isAcknowledged(warningId))
        ? isAcknowledged(warningId) || recordOf(warningId)!.incident.acknowledged
        : signs.every(({ id }) => isOfSite(id) || isAcknowledged(id))
    const belongs = ({ id, warning }: Symptom) => {
      // Only the order in time connects such a warning with the cause.
      const leadMs = causesOf(warning).includes('any-node') && warning.scope === 'cluster' ? 0 : maxLeadMs
      if ((recordOf(id)?.sinceMs ?? Infinity) < sinceMs - leadMs) return false
      // Acknowledging a cause does not silence an outage.
      return !acknowledged || warning.severity !== 'critical' || isAcknowledged(id)
    }
    const given = { impact, isRecovering, hasCostQuorum, allFailed, members: nodes }
    const candidates = [...left].filter(belongs)
    const explained =
      kind === 'disk-full'
        ? followersOf({ fault: 'disk-full', nodes: failed, subject: '' }, candidates, seen, sinceMs)
        : candidates.filter((one) => explains(cause, one, given))
    for (const one of explained) left.delete(one)
    const isBeyondCut = !isRecovering && (kind === 'site-cut-off' || kind === 'isolated')
    // A first start after the return adds no fact, but a warning from the outage stays explained while its pod is replaced.
    const clearedMs = recordOf(warningId)?.clearedMs
    const current =
      isRecovering && impact.facts.length > 0 ? seen.impact(failed, { areLost: false, sinceMs, clearedMs }) : impact
    // Without quorum, the state of pods is out of date.
    const facts = (hasQuorum ? current.facts : [])
      .map((fact) => (isBeyondCut ? beyondCut(fact) : fact))
      .map((fact) => (cause.state === 'agent-not-responding' ? withoutAgent(fact) : fact))
      .map((warning): Symptom => ({ id: { code: warning.code, subject: warning.subject }, warning, nodes: [] }))
      .filter((fact) => belongs(fact) && !listed.has(warningKey(fact.id)))
    for (const { id } of facts) listed.add(warningKey(id))
    const consequences = [...explained, ...facts]
    if (isRecovering && consequences.every(({ warning }) => isMove(warning))) return []
    return [{ incident: { ...describe(cause, consequences), acknowledged }, warningId, failed, signs, consequences }]
  })
  groups.push(...groupFaults([...left], seen, (id) => recordOf(id)?.sinceMs ?? nowMs))
  for (const { incident, warningId } of groups) {
    const record = recordOf(warningId)
    incident.since = record && new Date(record.sinceMs).toISOString()
    incident.sites = [
      ...new Set(nodes.flatMap(({ name, site }) => (site && incident.nodes.includes(name) ? site : []))),
    ]
  }
  return groups.sort((a, b) => rankOf(a.incident) - rankOf(b.incident))
}

/** Recorded causes that have ended recently. The view of the side that had quorum comes first. */
function endedCauses(records: IncidentRecord[], active: readonly Cause[], { nowMs, nodes }: Observation): Cause[] {
  // A node that was removed, or whose whole site has failed since, is not recovering.
  const isBack = (node: string) =>
    nodes.some(({ name }) => name === node) &&
    !active.some(({ kind, failed }) => kind !== 'disk-full' && failed.includes(node))
  // A node that kept the quorum and missed the observer was not down: the observer was cut off.
  const isRefuted = ({ incident, hadQuorum, failed, observer }: IncidentRecord) =>
    !hadQuorum &&
    incident.kind !== 'isolated' &&
    records.some(
      (other) =>
        other.hadQuorum && other.failed.includes(observer) && !other.failed.some((node) => failed.includes(node)),
    )
  return records
    .filter((record) => !isRefuted(record))
    .filter(({ incident, clearedMs = nowMs }) => incident.kind !== 'other' && nowMs - clearedMs < maxRecoveryMs)
    .filter(({ incident }) => !active.some(({ warningId }) => warningName(warningId) === incident.id))
    .sort((a, b) => Number(b.hadQuorum) - Number(a.hadQuorum))
    .map(({ incident, warningId, failed }) => ({
      ...incident,
      state: undefined,
      warningId,
      failed: failed.filter(isBack),
      signs: [],
    }))
    .filter(({ failed }) => failed.length > 0)
}
