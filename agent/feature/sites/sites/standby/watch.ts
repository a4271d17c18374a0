import type { Logger } from '../../../../../mesh/logger/logger.ts'
import { Reconciler } from '../../../../framework/reconciler.ts'
import type { SiteLogs } from '../../../../framework/state/site-logs.ts'
import type { Warning } from '../../../../framework/warning.ts'
import type { StandbyGap } from '../check/finding.ts'
import { GapHistory } from './gap-history.ts'

/** A replica's lag has no event. */
const checkMs = 60_000

/** Keeps the warning about this server's standby current. It has no timer until the server has a site log. */
export function watchStandby(
  siteLogs: SiteLogs,
  gapsIn: (site: string) => Promise<StandbyGap[]>,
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
      history ??= new GapHistory()
      history.observe(await gapsIn(site), performance.now())
      return checkMs
    },
    failed({ message }) {
      history?.observeFailure(message, performance.now())
      log.warn('the standby was not checked; trying again', { error: message })
    },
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
