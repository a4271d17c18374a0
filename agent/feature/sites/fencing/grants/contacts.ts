/** What the agent concludes from its guard's report. */

import { challengeEveryMs, suspectAfterMs } from '../../../../control/object/failover-timing.ts'
import type { GuardFiles, GuardReport } from '../guard/files.ts'
import type { GrantEvidence } from '../protocol/contract.ts'
import { reportedFault } from '../protocol/exchange.ts'

/** For how long, up to its report, the guard has had no challenge from the node. Undefined if it has never had one. */
export function unchallengedMs(report: GuardReport | undefined, node: string): number | undefined {
  const grantedMs = report?.contacts?.grantedMs[node]
  return grantedMs === undefined ? undefined : report!.atMs - grantedMs
}

/** The time until the guard's report can next show that one of these nodes must be fenced. */
export function msUntilSuspicion(files: GuardFiles, nodes: string[], hasOpenFence = false): number {
  const contacts = files.report?.contacts
  // A quiet guard's server begins no fence, but it reports to those that others have begun.
  const quietMs = (hasOpenFence ? undefined : contacts?.quietMs) ?? -Infinity
  const oldestMs = Math.max(quietMs, Math.min(...nodes.map((node) => contacts?.grantedMs[node] ?? -Infinity)))
  return Math.max(challengeEveryMs, Math.min(suspectAfterMs, oldestMs + suspectAfterMs - files.nowMs()))
}

/** Whether that node's guard has just challenged this one, so that its pods may be running. */
export function hearsGuardOf(files: GuardFiles, node: string): boolean {
  return files.nowMs() - (files.report?.contacts?.grantedMs[node] ?? -Infinity) < suspectAfterMs
}

/** Undefined if the guard grants nothing. The periods are by `performance.now()`. */
export function grantEvidence(files: GuardFiles): GrantEvidence | undefined {
  const { order, report } = files
  const contacts = report?.contacts
  if (!order?.peers && !contacts) return undefined
  // In this order, a pause between the two readings only makes a silence end earlier.
  const offsetMs = performance.now() - files.nowMs()
  return {
    quietMs: contacts?.quietMs && contacts.quietMs + offsetMs,
    silenceOf: (node) =>
      contacts && { fromMs: (contacts.grantedMs[node] ?? contacts.sinceMs) + offsetMs, toMs: report.atMs + offsetMs },
  }
}

/** Whether that node's guard reports that its data disk has failed. */
export function hasFailedDisk(files: GuardFiles, node: string): boolean {
  return reportedFault(files.report?.contacts, node, files.nowMs())?.kind === 'disk'
}
