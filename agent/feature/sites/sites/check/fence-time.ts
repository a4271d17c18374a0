import { routerArbiter } from '../../../../../mesh/pair/arbiter.ts'
import { leaseEndedAfterMs, pairReactionMs, reactionMs } from '../../../../control/object/failover-timing.ts'
import type { Scenario } from './scenario.ts'

/** From a server's death until its bound pod runs elsewhere. Undefined unless that server's lease comes from grants. */
export function grantedRecoveryMs({ facts, site, failure }: Scenario, hasOnlyMirrors: boolean): number | undefined {
  const log = facts.siteLogs.get(site)
  if (typeof log !== 'object') return undefined
  const waitMs = log.fenceWaitsMs?.[failure.node ?? '']
  const isPrompt = log.voters.length === 2 && log.arbiter !== routerArbiter
  return waitMs && (hasOnlyMirrors ? leaseEndedAfterMs : waitMs) + (isPrompt ? pairReactionMs : reactionMs)
}
