import type { NodeStatus } from '../../../framework/status.ts'
import type { Warning } from '../../../framework/warning.ts'
import { guardFailing, noWatchdog, podsFenced } from './warnings.ts'

/** Pods are given as NAMESPACE/NAME. */
export interface FencingStatus {
  guarded: string[]
  frozen: string[]
  /** They cannot start without the site's quorum. */
  waiting: string[]
  isExempt: boolean
  hasWatchdog: boolean
  /** Absent on a node that shares its machine, and therefore uses no watchdog. */
  watchdogProblem?: string | undefined
  error?: string | undefined
}

/** For the standby's readiness. */
export interface GuardHealth {
  /** The pods, as NAMESPACE/NAME, for whose CSI volumes the server resets itself when it is isolated. */
  resetsFor?: string[] | undefined
  /** This server can neither fence another one nor start a guarded pod. */
  isFailing: boolean
  /** See `GuardPaths.unreachable`. */
  unreachable: string[]
}

declare module '../../../framework/status.ts' {
  interface NodeStatus {
    fencing?: FencingStatus
  }
}

/** The row of `skein status`, if the node has guarded pods. */
export function statusRows({ fencing }: NodeStatus): string[][] {
  if (fencing === undefined) return []
  const { guarded, frozen, waiting, isExempt, hasWatchdog, watchdogProblem, error } = fencing
  if (error !== undefined) return [['fencing', 'failed', error]]
  const held = [...new Set([...frozen, ...waiting])].join(', ')
  if (held) return [['fencing', frozen.length > 0 ? 'frozen' : 'waiting', `until the site has a quorum: ${held}`]]
  const watchdog = hasWatchdog ? 'yes' : `no${watchdogProblem ? ` (${watchdogProblem})` : ''}`
  const exemption = isExempt ? '; exempt as the only voter' : ''
  return [['fencing', 'ready', `guarded pods: ${guarded.length}; watchdog: ${watchdog}${exemption}`]]
}

/** @param isYielding its pods are then held on purpose, and a takeover would be the wrong remedy */
export function warningsOf(
  { frozen = [], waiting = [], error, watchdogProblem, isExempt }: Partial<FencingStatus> = {},
  isYielding = false,
): Warning[] {
  if (error !== undefined) return [guardFailing(error)]
  if (isYielding) return []
  if (frozen.length > 0) return [podsFenced(frozen, true)]
  if (waiting.length > 0) return [podsFenced(waiting, false)]
  return watchdogProblem && !isExempt ? [noWatchdog(watchdogProblem)] : []
}
