/** The texts that accompany the lines of a search. Pure. */

import { printable } from '../../../../mesh/logger/printable.ts'
import { UnknownPurposeError } from '../../../../mesh/tunnel/refusal.ts'
import { type ScanSummary, scanLimitMs } from './peer-rpc.ts'
import type { Query } from './query.ts'
import { type Notice, timeText } from './shared/results.ts'

export function failureNotice(node: string, error: Error): Notice {
  if (error instanceof UnknownPurposeError) {
    const text = `${node} is still starting, or its log search has failed, so its logs are missing: use kubectl logs for its present pods`
    return { reason: 'older-release', node, text }
  }
  const cause = printable(error.message).slice(0, 200)
  return { reason: 'unreachable', node, text: `${node} did not answer, so its logs are missing: ${cause}` }
}

export const reconnectedNotice = (node: string): Notice => ({
  reason: 'reconnected',
  node,
  text: `${node} answers again`,
})

export const skippedNotice = (node?: string): Notice => ({
  reason: 'skipped',
  node,
  text: `lines${node ? ` of ${node}` : ''} were skipped, because they were written faster than they were read`,
})

export const purgedNotice = (node: string, untilUs: number): Notice => ({
  reason: 'purged',
  node,
  text: `${node} has deleted logs to free disk space, so lines before ${timeText(untilUs)} may be missing`,
})

export function summaryNotices(node: string, { isTimedOut, damagedFiles }: ScanSummary): Notice[] {
  const late = `${node} reached the limit of ${scanLimitMs / 1000} s, so lines may be missing: search a shorter time or fewer pods`
  const damaged = `${node} could not read ${damagedFiles} of its log files, so lines may be missing`
  const notices: Notice[] = []
  if (isTimedOut) notices.push({ reason: 'time-limit', node, text: late })
  if (damagedFiles > 0) notices.push({ reason: 'damaged', node, text: damaged })
  return notices
}

export function noLogsNotice({ namespace, workload, container }: Query): Notice {
  const subject = [container && `a container ${container}`, workload].filter(Boolean).join(' of ') || 'any pod'
  const isService = /^(svc|services?)\//.test(workload ?? '')
  const hint = isService ? ": name the Service's workload instead, such as deployment/NAME" : ''
  return { reason: 'no-logs', text: `no logs of ${subject} were found in the namespace ${namespace}${hint}` }
}
