/** Turns the nodes' reports into alerts, and recognises the alerts that were already sent. Pure. */
import { nodeSilent } from '../../../../cluster/warnings.ts'
import { type Severity, type Warning, type WarningId, warningIdOf, warningKey } from '../../../../framework/warning.ts'
import { fromNode } from '../../cluster-health/index.ts'
import { isPublished } from '../applications/warnings.ts'
import { digestOf } from './digest.ts'
import { isAlertedFromReports, type Report, silentNodes } from './report.ts'
import { deliveryFailed } from './warnings.ts'

/** As a webhook gets it: fields are only added. The optional ones can be absent in an alert that an earlier release opened. */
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

/** An alert as the ledger stores it. */
export interface TrackedAlert extends Alert {
  /** If an earlier release derived `id` from the text: the ids of the alerts that it stands for. */
  codedIds?: string[]
}

export interface ActiveAlert extends Alert {
  /** A health check has already confirmed it by several attempts. */
  isConfirmed: boolean
  /** A loss of data does not pass, so no receiver's delay applies. */
  isLoss?: boolean
  /** Its title is the diagnosis of a silent server. If that changes, so does the safe remedy, and the alert is sent again. */
  isDiagnosis?: boolean
  /** It is acknowledged, or part of an incident. It is not sent, but stays open if it was. */
  isMuted: boolean
}

/** Stored ledgers and receivers have the ids of these two kinds in this form. */
const idPrefixes = new Map([
  [nodeSilent.kind.code, 'silent'],
  [deliveryFailed.kind.code, 'receiver'],
])

/** The leader records a member as gone after this time without a route to it. */
const goneAfterMs = 30_000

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

/**
 * @param reporter undefined for a warning that the coordinator raises itself
 * @param acknowledged the keys of the acknowledged warnings
 */
export function alertOf(
  warning: Warning,
  reporter: string | undefined,
  acknowledged: ReadonlySet<string>,
): ActiveAlert {
  const {
    code,
    subject,
    severity,
    remedy,
    line,
    isHealthCheck = false,
  } = reporter ? fromNode(warning, reporter) : warning
  const warningId = warningIdOf(warning, reporter ?? '')
  return {
    id: alertIdOf(warningId),
    text: line,
    nodes: reporter === undefined ? [] : [reporter],
    code,
    subject,
    severity,
    remedy,
    isConfirmed: isHealthCheck,
    ...(warning.loss && { isLoss: true }),
    isMuted: acknowledged.has(warningKey(warningId)),
  }
}

/** Silent nodes first. What several nodes report about the cluster is one alert. */
export function activeAlerts(
  reports: readonly Report[],
  members: readonly string[],
  acknowledged: ReadonlySet<string>,
): ActiveAlert[] {
  const silent = silentNodes(reports, members).map(({ warning }) => alertOf(warning, undefined, acknowledged))
  const reported = reports.flatMap(({ node, warnings }) =>
    warnings
      .filter(isAlertedFromReports)
      .map((warning) => alertOf(warning, isPublished(warning) ? undefined : node, acknowledged)),
  )
  return [
    ...silent,
    ...Map.groupBy(reported, ({ id }) => id)
      .values()
      .map(merged),
  ]
}

function merged(alerts: readonly ActiveAlert[]): ActiveAlert {
  return { ...alerts[0]!, nodes: [...new Set(alerts.flatMap(({ nodes }) => nodes))] }
}

/** Whether `sent` was sent for this active alert. */
export function isSameAlert({ id }: ActiveAlert, sent: TrackedAlert): boolean {
  return id === sent.id || sent.codedIds?.includes(id) === true
}

/** Without the fields that only the coordinator uses. */
export function publicFields(alert: Alert): Alert {
  const { id, text, nodes, code, subject, severity, remedy, title, since, consequences } = alert
  return { id, text, nodes, code, subject, severity, remedy, title, since, consequences }
}
