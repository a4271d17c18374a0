import { siteArbiter } from '../../../../../api/object/site-kind.ts'
import type { Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { routerArbiter } from '../../../../../mesh/pair/arbiter.ts'
import {
  fenceWaitMs,
  leaseEndedAfterMs,
  pairReactionMs,
  reactionMs,
} from '../../../../control/object/failover-timing.ts'
import { keyOf, nameOf } from '../../../../control/object/meta.ts'
import { type Outcome, stops } from './prediction.ts'
import type { Scenario } from './scenario.ts'
import { serversOf } from './scenario.ts'

/** From a server's death until its bound pod runs elsewhere. Undefined unless that server's lease comes from grants. */
export function grantedRecoveryMs({ facts, site, failure }: Scenario, hasOnlyMirrors: boolean): number | undefined {
  const log = facts.siteLogs.get(site)
  const plannedMs = facts.allowsGrants ? fenceWaitMs() : undefined
  const waitMs = log === 'planned' ? plannedMs : log?.fenceWaitsMs?.[failure.node ?? '']
  const isPrompt =
    log === 'planned'
      ? serversOf(site, facts).length === 2 && siteArbiter(facts.siteSpecs.get(site)).kind !== 'router'
      : log?.voters.length === 2 && log.arbiter !== routerArbiter
  return waitMs && (hasOnlyMirrors ? leaseEndedAfterMs : waitMs) + (isPrompt ? pairReactionMs : reactionMs)
}

/** Whether the pod's server is reset when it is isolated, so that the pod's CSI volumes can be released. */
export const isResetFor = (pod: Pod, { facts }: Scenario): boolean =>
  facts.guards?.get(pod.spec?.nodeName ?? '')?.resetsFor?.includes(keyOf(pod)) === true

/** A fence needs the reports of half of the site's guards. */
export function fenceObstacle({ facts, site, failure }: Scenario): Outcome | undefined {
  const servers = serversOf(site, facts).map(nameOf)
  const failing = servers.filter((name) => name !== failure.node && facts.guards?.get(name)?.isFailing)
  return failing.length > 0 && 2 * (servers.length - 1 - failing.length) < servers.length
    ? stops('no-failover', `it does not fail over, because the guard on ${failing.join(', ')} does not work`)
    : undefined
}
