/** Decides whether a node is as healthy after an upgrade or reboot as it was before. Pure. */

import type { HealthFailure } from '../../../../framework/health.ts'
import type { NodeStatus } from '../../../../framework/status.ts'

export type Health = Pick<
  NodeStatus,
  'ready' | 'parts' | 'inactiveFeatures' | 'failures' | 'quorum' | 'edge' | 'lock' | 'links'
>

export interface HealthRules {
  /** The node must become healthy within this time... */
  timeoutMs: number
  /** ...and then stay healthy for this long. */
  settleMs: number
  /** The checks that failed before, from `failingChecks`, or `*` for all. */
  tolerated: string[]
  /** The nodes to which it must connect again. A lone voter has quorum even if no other node can reach it. */
  contacts?: string[]
}

const keyOf = ({ check, peer = '' }: HealthFailure): string => `${check}/${peer}`

export const failingChecks = ({ failures = [], inactiveFeatures = [] }: Health): string[] => [
  ...failures.map(keyOf),
  ...inactiveFeatures.filter(({ state }) => state !== 'starting').map(({ name }) => `feature/${name}`),
]

/** Returns undefined for a healthy node. */
export function healthProblem(status: Health | undefined, tolerated: readonly string[]): string | undefined {
  if (status === undefined) return 'it does not respond'
  const { ready, parts, inactiveFeatures: inactive = [] } = status
  const broken = inactive.find(
    ({ name, state }) => state === 'starting' || !(tolerated.includes(`feature/${name}`) || tolerated.includes('*')),
  )
  if (broken) return `the feature ${broken.name} is not running: ${broken.message || 'it is still starting'}`
  const unready = parts.filter(({ state }) => state !== 'ready').map(({ name }) => name)
  // A node whose pod network was down before is not ready afterwards either, and must still take upgrades.
  const wasUnready = unready.length > 0 && unready.every((part) => inactive.some(({ name }) => name === part))
  if (!ready && !wasUnready) return `these components are not ready: ${unready.join(', ')}`
  const failure = status.failures?.find((each) => !tolerated.includes(keyOf(each)))
  if (failure && !tolerated.includes('*')) return `the health check ${failure.check} fails: ${failure.message}`
  return (status.quorum ?? status.edge)?.hasQuorum ? undefined : 'it does not reach a quorum'
}

export const linkedNodes = ({ links = [] }: Health): string[] =>
  links.flatMap(({ node, state, isIdle }) => (state === 'connected' && !isIdle ? node : []))

/** `healthProblem` for a series of statuses. One connection to each contact is enough, because its own line may fail later. */
export function healthWatch({
  tolerated,
  contacts,
}: Pick<HealthRules, 'tolerated' | 'contacts'>): (status: Health | undefined) => string | undefined {
  const missing = new Set(contacts)
  return (status) => {
    for (const node of status ? linkedNodes(status) : []) missing.delete(node)
    const [first] = missing
    return healthProblem(status, tolerated) ?? (first && `it has no connection to ${first}`)
  }
}
