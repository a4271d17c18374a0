import { siteArbiter } from '../../../../../api/object/site-kind.ts'
import type { Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { routerArbiter } from '../../../../../mesh/pair/arbiter.ts'
import { fenceWaitMs, reactionMs } from '../../../../control/object/failover-timing.ts'
import { keyOf, nameOf } from '../../../../control/object/meta.ts'
import { modeOf } from '../../fencing/index.ts'
import { type Outcome, stops } from './prediction.ts'
import { type Scenario, serversOf } from './scenario.ts'

/** The time from a server's death until its protected pod runs elsewhere, if the pod waits only for the fence. */
export function fenceRecoveryMs(scenario: Scenario, hasOnlyMirrors = false, verdictMs = reactionMs): number {
  const { facts, site, failure } = scenario
  const log = facts.siteLogs.get(site)
  const waitMs = log === 'planned' ? fenceWaitMs() : log?.fenceWaitsMs?.[failure.node ?? '']
  const mode = modeOf({ waitMs })
  const isPromptPair =
    log === 'planned'
      ? serversOf(site, facts).length === 2 && siteArbiter(facts.siteSpecs.get(site)).kind !== 'router'
      : log?.voters.length === 2 && log.arbiter !== routerArbiter
  return mode.recoveryMs({ waitMs, verdictMs, hasOnlyMirrors, isPromptPair })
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
