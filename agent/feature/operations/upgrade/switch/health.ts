/** Decides whether a node is as healthy after an upgrade or reboot as it was before. Pure. */

import type { HealthFailure } from '../../../../framework/health.ts'
import type { NodeStatus } from '../../../../framework/status.ts'

export type Health = Pick<NodeStatus, 'ready' | 'parts' | 'failures' | 'quorum' | 'edge' | 'lock'>

export interface HealthRules {
  /** The node must become healthy within this time... */
  timeoutMs: number
  /** ...and then stay healthy for this long. */
  settleMs: number
  /** The checks that failed before, from `failingChecks`, or `*` for all. */
  tolerated: string[]
}

const keyOf = ({ check, peer = '' }: HealthFailure): string => `${check}/${peer}`

export const failingChecks = ({ failures = [] }: Health): string[] => failures.map(keyOf)

/** Returns undefined for a healthy node. */
export function healthProblem(status: Health | undefined, tolerated: readonly string[]): string | undefined {
  if (status === undefined) return 'it does not respond'
  if (!status.ready) {
    const waiting = status.parts.filter(({ state }) => state !== 'ready').map(({ name }) => name)
    return `these components are not ready: ${waiting.join(', ')}`
  }
  const failure = status.failures?.find((each) => !tolerated.includes(keyOf(each)))
  if (failure && !tolerated.includes('*')) return `the health check ${failure.check} fails: ${failure.message}`
  return (status.quorum ?? status.edge)?.hasQuorum ? undefined : 'it does not reach a quorum'
}
