/** What nodes report to the node that coordinates alerts, and the warnings of the whole cluster that follow from it. Pure. */

import { nodeSilent } from '../../../../cluster/warnings.ts'
import { type Warning, type WarningId, warningIdOf, warningKey } from '../../../../framework/warning.ts'
import { withinShares } from '../../../../framework/warning-shares.ts'
import { componentStarting, featureFailed, moreInNamespace } from '../../../../framework/warnings.ts'
import { fromNode, type Sighting } from '../../cluster-health/index.ts'
import { deliveryFailed, statusUnavailable, tooManyWarnings } from './warnings.ts'

/** Sent between nodes: fields are only added. */
export interface Report {
  node: string
  warnings: Warning[]
  /** Names of the nodes that it has a link to. */
  linked: string[]
  /** Absent while all its neighbours are connected. */
  sightings?: Sighting[]
}

/** One occurrence of a warning in the cluster. */
export interface ClusterWarning {
  id: WarningId
  warning: Warning
  /** The nodes that report it; none for a silent node. */
  nodes: string[]
}

const maxWarnings = 50
const maxTextLength = 1000
const shortened = (text: string): string => (text.length > maxTextLength ? `${text.slice(0, maxTextLength)}...` : text)

export function reportOf(node: string, all: readonly Warning[], linked: string[]): Report {
  const { listed, counts } = withinShares(all)
  const warnings = listed.slice(0, maxWarnings).map((one) => ({
    ...one,
    text: shortened(one.text),
    remedy: shortened(one.remedy),
    line: shortened(one.line),
  }))
  warnings.push(...(listed.length > maxWarnings ? [tooManyWarnings(all.length - maxWarnings)] : counts))
  return { node, warnings, linked }
}

/** The coordinator alerts a failed delivery itself, and only to the other receivers. */
export const isAlertedFromReports = ({ code }: Warning): boolean => code !== deliveryFailed.kind.code

/** Members that no reporting node has a link to. */
export function silentNodes(reports: readonly Report[], members: readonly string[]): ClusterWarning[] {
  const heard = new Set(reports.flatMap(({ node, linked }) => [node, ...linked]))
  return members
    .filter((name) => !heard.has(name))
    .map((name) => {
      const warning = nodeSilent(name)
      return { id: warningIdOf(warning, name), warning, nodes: [] }
    })
}

/** Silent nodes first. A warning about the cluster is listed once, however many nodes report it. */
export function clusterWarnings(reports: readonly Report[], members: readonly string[]): ClusterWarning[] {
  const byKey = new Map<string, ClusterWarning>()
  for (const { node, warnings } of reports) {
    for (const warning of warnings.map((one) => fromNode(one, node))) {
      const id = warningIdOf(warning, node)
      const known = byKey.getOrInsert(warningKey(id), { id, warning, nodes: [] })
      if (!known.nodes.includes(node)) known.nodes.push(node)
      if (warning.isFirstHand || warning.loss?.isFirstHand) known.warning = warning
    }
  }
  return [...silentNodes(reports, members), ...byKey.values()]
}

const incompleteCodes = [componentStarting, featureFailed, statusUnavailable, tooManyWarnings].map(
  ({ kind }) => kind.code,
)

/** Members whose report is missing or incomplete. A warning that one of them reported earlier may still be active. */
export function uncertainNodes(reports: readonly Report[], members: readonly string[]): string[] {
  const complete = reports.filter(({ warnings }) => !warnings.some(({ code }) => incompleteCodes.includes(code)))
  return members.filter((name) => !complete.some(({ node }) => node === name))
}

/** Whether a warning may be missing from the reports only because its namespace exceeds its share. */
export function mayBeUnlisted(
  { subject = '' }: { subject?: string },
  active: readonly { code?: string; subject?: string }[],
): boolean {
  const parts = subject.split(/[ /]/).slice(0, -1)
  return active.some((one) => one.code === moreInNamespace.kind.code && parts.includes(one.subject!))
}
