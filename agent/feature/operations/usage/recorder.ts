import type { Clock } from '../../../../mesh/clock/clock.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import { Reconciler } from '../../../framework/reconciler.ts'
import type { RawCounters } from '../../../worker/stats/raw-counters.ts'
import { hourOf, loadHours, saveHour } from './hour-files.ts'
import { Ledger } from './ledger.ts'
import type { SeriesRequest } from './peer-rpc.ts'
import { type Series, stepMs } from './shared/series.ts'

export interface Recorder {
  seriesOf(request: SeriesRequest): Promise<Series>
  stop(): Promise<void>
}

/** Reads the counters at the end of each step and for each query. Writes to disk once an hour, and when it stops. */
export async function startRecorder(
  directory: string,
  read: () => Promise<RawCounters[]>,
  clock: Clock,
  log: Logger,
): Promise<Recorder> {
  const ledger = new Ledger(await loadHours(directory))
  const sample = async () => ledger.record(await read(), clock.nowMs(), clock.monotonicMs())
  const failed = (error: Error) => log.warn('resource usage was not recorded', { error: error.message })
  let hour = hourOf(clock.nowMs())
  const save = () => saveHour(directory, ledger.steps, hour).catch(failed)
  const reconciler = new Reconciler({
    async reconcile() {
      await sample()
      const nowMs = clock.nowMs()
      if (hourOf(nowMs) !== hour) await save()
      hour = hourOf(nowMs)
      return stepMs - (nowMs % stepMs)
    },
    failed,
    retry: stepMs,
  })
  reconciler.wake()
  return {
    async seriesOf({ namespace, sinceMs }) {
      await sample().catch(failed)
      return ledger.seriesOf(namespace, sinceMs)
    },
    async stop() {
      await reconciler.stop()
      await save()
    },
  }
}
