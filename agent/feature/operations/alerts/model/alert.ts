/** Turns the nodes' reports into alerts, and recognises the alerts that were already sent. Pure. */
import { nodeSilent } from '../../../../cluster/warnings.ts'
import { type Severity, type Warning, type WarningId, warningIdOf, warningKey } from '../../../../framework/warning.ts'
import { fromNode } from '../../cluster-health/index.ts'
import { isPublished } from '../applications/warnings.ts'
import { digestOf } from './digest.ts'
import { legacyAlertId, legacyLine } from './legacy-sentences.ts'
import { isAlertedFromReports, type Report, silentNodes } from './report.ts'
import { deliveryFailed } from './warnings.ts'

/** As a webhook gets it: fields are only added. The optional ones are absent if only nodes without warning codes report it. */
export interface Alert {
  /** The same when the alert opens and when it is resolved. */
  id: string
  /** The warning's line. */
  text: string
  /** The nodes that report it; none for a silent node. */
  nodes: string[]
  code?: string
  subject?: string
  severity?: Severity
  remedy?: string
  /** The following fields are set for a cause that stands for other warnings. */
  title?: string
  since?: string
  consequences?: string[]
}

/** An alert with the ids that follow from the codes and subjects of its warnings. They differ from `id` if that is a legacy id. */
export interface TrackedAlert extends Alert {
  codedIds?: string[]
}

export interface ActiveAlert extends TrackedAlert {
  codedIds: string[]
  /** The ids under which a release without warning codes would have opened it. */
  legacyIds: string[]
  /** A health check has already confirmed it by several attempts. */
  isConfirmed: boolean
  /** A loss of data does not pass, so no receiver's delay applies. */
  isLoss?: boolean
  /** Its title is the diagnosis of a silent server. If that changes, so does the safe remedy, and the alert is sent again. */
  isDiagnosis?: boolean
  /** It is acknowledged, or part of an incident. It is not sent, but stays open if it was. */
  isMuted: boolean
}

export interface AlertRules {
  /** Keys of the acknowledged warnings. */
  acknowledged: ReadonlySet<string>
  /** Group and identify alerts as releases without warning codes do. */
  useLegacyIds: boolean
}

/** These two kinds had ids of this form before there were codes. */
const idPrefixes = new Map([
  [nodeSilent.kind.code, 'silent'],
  [deliveryFailed.kind.code, 'receiver'],
])

/** The leader records a member as gone after this time without a route to it. */
const goneAfterMs = 30_000

/** A long-lived legacy alert stands for at most this many warnings. */
const maxCodedIds = 100

export function alertIdOf(id: WarningId): string {
  const prefix = idPrefixes.get(id.code)
  return digestOf(prefix === undefined ? `warning ${warningKey(id)}` : `${prefix} ${id.subject}`)
}

/**
 * How long the gone members have been silent at least, by alert id. Behind an idle link, the coordinator learns of a
 * silent node only when the leader records it as gone, so that wait counts towards the receiver's delay.
 */
export function knownSilences(gone: readonly { name: string }[]): Map<string, number> {
  return new Map(gone.map(({ name }) => [alertIdOf(warningIdOf(nodeSilent(name), name)), goneAfterMs]))
}

/** @param reporter undefined for a warning that the coordinator raises itself */
export function alertOf(warning: Warning, reporter: string | undefined, rules: AlertRules): ActiveAlert {
  const {
    code,
    subject,
    severity,
    remedy,
    line,
    isHealthCheck = false,
  } = reporter ? fromNode(warning, reporter) : warning
  const warningId = warningIdOf(warning, reporter ?? '')
  const codedId = alertIdOf(warningId)
  const legacyId = reporter === undefined ? codedId : legacyAlertId(reporter, legacyLine(warning))
  return {
    id: rules.useLegacyIds ? legacyId : codedId,
    text: line,
    nodes: reporter === undefined ? [] : [reporter],
    code,
    subject,
    severity,
    remedy,
    codedIds: [codedId],
    legacyIds: [legacyId],
    isConfirmed: isHealthCheck,
    ...(warning.loss && { isLoss: true }),
    isMuted: rules.acknowledged.has(warningKey(warningId)),
  }
}

/** Silent nodes first. What several nodes report about the cluster is one alert. */
export function activeAlerts(reports: readonly Report[], members: readonly string[], rules: AlertRules): ActiveAlert[] {
  const silent = silentNodes(reports, members).map(({ warning }) => alertOf(warning, undefined, rules))
  const reported = reports.flatMap((report) =>
    report.warnings
      ? report.warnings
          .filter(isAlertedFromReports)
          .map((warning) => alertOf(warning, isPublished(warning) ? undefined : report.node, rules))
      : uncodedAlerts(report),
  )
  return [
    ...silent,
    ...Map.groupBy(reported, ({ id }) => id)
      .values()
      .map(merged),
  ]
}

function uncodedAlerts({ node, wrong, confirmed = [] }: Report): ActiveAlert[] {
  return wrong.map((text) => {
    const id = legacyAlertId(node, text)
    const isConfirmed = confirmed.includes(text)
    return { id, text, nodes: [node], codedIds: [], legacyIds: [id], isConfirmed, isMuted: false }
  })
}

function merged(alerts: readonly ActiveAlert[]): ActiveAlert {
  const all = (field: 'nodes' | 'codedIds' | 'legacyIds') => [...new Set(alerts.flatMap((alert) => alert[field]))]
  const coded = alerts.filter(({ code }) => code !== undefined)
  const first = coded.find(({ isMuted }) => !isMuted) ?? coded[0] ?? alerts[0]!
  return { ...first, nodes: all('nodes'), codedIds: all('codedIds'), legacyIds: all('legacyIds') }
}

/** Whether `sent` was sent for this active alert, by any release. */
export function isSameAlert({ codedIds, legacyIds }: ActiveAlert, sent: TrackedAlert): boolean {
  return legacyIds.includes(sent.id) || codedIds.some((id) => id === sent.id || sent.codedIds?.includes(id))
}

/**
 * Adds the codes to an open alert that has a legacy id, so that it is still recognised when its text changes. Undefined if there is
 * nothing to add.
 */
export function withCodes<Sent extends TrackedAlert>(sent: Sent, active: readonly ActiveAlert[]): Sent | undefined {
  const same = active.filter(({ code, legacyIds }) => code !== undefined && legacyIds.includes(sent.id))
  const { id, codedIds: known = [] } = sent
  const missing = same.flatMap(({ codedIds }) => codedIds).filter((one) => one !== id && !known.includes(one))
  const isComplete = sent.code !== undefined && (missing.length === 0 || known.length >= maxCodedIds)
  if (same.length === 0 || isComplete) return undefined
  const { code, subject, severity, remedy } = sent.code === undefined ? same[0]! : sent
  return { ...sent, code, subject, severity, remedy, codedIds: [...known, ...missing].slice(0, maxCodedIds) }
}

/** Without the fields that only the coordinator uses. */
export function publicFields(alert: Alert): Alert {
  const { id, text, nodes, code, subject, severity, remedy, title, since, consequences } = alert
  return { id, text, nodes, code, subject, severity, remedy, title, since, consequences }
}
