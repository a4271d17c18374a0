import type { BranchState } from '../../../../../api/client/site-switch.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import { Reconciler } from '../../../../framework/reconciler.ts'
import type { SiteLogs } from '../../../../framework/state/site-logs.ts'
import type { Warning } from '../../../../framework/warning.ts'
import type { Sources } from '../read-facts.ts'
import type { GapHistory } from './monitor.ts'

interface Needs {
  assignment: { nodeName: string }
  siteLogs: SiteLogs
  siteSwitch: BranchState
}

/** A replica's lag has no event. */
const checkMs = 60_000

/** Loads no code and has no timer until this server has a site log. */
export function watchStandby(
  { assignment, siteLogs, siteSwitch }: Needs,
  sources: Sources,
  log: Logger,
): { warnings(): Warning[]; stop(): void } {
  let history: GapHistory | undefined
  const reconciler = new Reconciler({
    async reconcile() {
      const site = siteLogs.own?.status.site
      if (site === undefined) {
        history = undefined
        return undefined
      }
      const { GapHistory, ownGaps } = await import('./monitor.ts')
      history ??= new GapHistory()
      history.observe(await ownGaps(sources, site, assignment.nodeName, siteSwitch.isOnBranch), performance.now())
      return checkMs
    },
    failed: ({ message }) => log.warn('the standby was not checked; trying again', { error: message }),
    retry: checkMs,
  })
  const wake = (): void => siteLogs.own && reconciler.wakeAfter(checkMs)
  const unsubscribe = siteLogs.onChange(wake)
  wake()
  return {
    warnings: () => history?.warnings ?? [],
    stop() {
      unsubscribe()
      // Not awaited, because a check may be waiting for a silent server.
      void reconciler.stop()
    },
  }
}
