/** Tells a dead node from one that is cut off. DESIGN.md gives the reasons for the rules. */

import type { Verdict } from '../../../../api/object/site.ts'
import { missedPulseMs, unheardMs } from '../../../../mesh/clock/mesh-timing.ts'
import { gracePeriodMs } from './lifecycle.ts'

/** What the leader knows about a node. All times are ages, and a new leader counts them from its start. */
export interface NodeEvidence {
  name: string
  verdict: Verdict | undefined
  isEdge: boolean
  /** Its Ready condition is Unknown. Only the node itself ends that, by writing its status to main. */
  isUnknown: boolean
  /** This leader has had a sign of life from it. */
  wasHeard: boolean
  silentMs: number
  /** Since it last stopped being Unknown; infinite if it never was. */
  backMs: number
  /** The neighbours that it reports as silent, each with the age of that report. */
  reports: ReadonlyMap<string, number>
  /** The edge nodes that it reports as silent. An edge node may lie here. */
  edgeReports: readonly string[]
  /** It is an edge node that has just failed the probe of every full peer that heard it. */
  hasFailedProbe: boolean
}

export interface JudgeRules {
  /** False if no namespace uses fast failover. A node then keeps its whole grace period. */
  isFast: boolean
  /** The Site is given up, or the node has been cut off for longer than the Site allows. */
  isLost: boolean
}

/** A report needs a longer silence than this, so a sign of life this shortly before it refutes it. */
const refutingMs = 4000
/** The time in which the reported node can still contradict. */
const objectionMs = 1000
export const freshReportMs = 30_000

/** @param others the other nodes of its site */
export function judge(node: NodeEvidence, others: readonly NodeEvidence[], rules: JudgeRules): Verdict | undefined {
  const standing = node.isUnknown ? node.verdict : undefined
  const isOverdue = node.silentMs >= gracePeriodMs
  const heard = others.filter(({ isUnknown, silentMs }) => !isUnknown && silentMs < unheardMs)
  if ((rules.isFast || isOverdue) && isFreshlyReported(node, others, heard)) return 'dead'
  if (node.isEdge && isDeadEdge(node, heard, rules)) return 'dead'
  if (!isOverdue && standing === undefined) return undefined
  if (isOverdue && heard.some((other) => other.reports.has(node.name) && isSteady(other))) return 'dead'
  // The site is back without this node, and a report may never come: edge nodes do not report full peers.
  const isUnwatched = node.isEdge || heard.every(({ isEdge }) => isEdge)
  if (isOverdue && isUnwatched && standing !== 'dead' && heard.some(isSettled)) return undefined
  if (standing === 'lost') return 'lost'
  if (standing === 'cut-off' || heard.length === 0) return rules.isLost ? 'lost' : 'cut-off'
  return standing
}

/** A report only explains a silence that full peers have observed themselves. */
function isDeadEdge(node: NodeEvidence, heard: readonly NodeEvidence[], { isFast }: JudgeRules): boolean {
  const reporters = heard.filter(({ edgeReports }) => edgeReports.includes(node.name))
  if (node.silentMs >= gracePeriodMs) return reporters.some(isSettled)
  return isFast && node.hasFailedProbe && node.silentMs >= refutingMs && reporters.length > 0
}

function isFreshlyReported(
  node: NodeEvidence,
  others: readonly NodeEvidence[],
  heard: readonly NodeEvidence[],
): boolean {
  const reporters = others.filter(({ reports, wasHeard }) => {
    const ageMs = reports.get(node.name)
    if (!wasHeard || ageMs === undefined || ageMs < objectionMs || ageMs >= freshReportMs) return false
    return node.silentMs >= refutingMs + (node.wasHeard ? ageMs : 0)
  })
  if (reporters.length === 0) return false
  const isDisputed =
    reporters.some(({ name }) => node.reports.has(name)) ||
    heard.some(({ name, reports }) => !reports.has(node.name) && !reporters.some((one) => one.reports.has(name)))
  return !isDisputed || node.silentMs >= missedPulseMs
}

/** Whether the node has had the time and the connection to withdraw a report that is no longer true. */
function isSteady({ wasHeard, silentMs, backMs }: NodeEvidence): boolean {
  return wasHeard && silentMs < missedPulseMs && backMs >= missedPulseMs
}

/** Whether the node has been back for so long that a running neighbour would have been heard too. */
function isSettled(node: NodeEvidence): boolean {
  return isSteady(node) && node.backMs >= gracePeriodMs
}

/** On a branch, the members are exactly the nodes that are heard, and each rewrites its report when it joins. */
export function judgeOnBranch(node: {
  verdict: Verdict | undefined
  isMember: boolean
  isReported: boolean
}): Verdict | undefined {
  if (node.isMember) return undefined
  return node.isReported || node.verdict === 'dead' ? 'dead' : 'cut-off'
}
