import { expect, mock, test } from 'bun:test'
import { inFakeTime } from '../../../../mesh/branch/test/fake-time.ts'
import { sleep } from '../../../../mesh/branch/test/sleep.ts'
import { silentLogger } from '../../../../mesh/logger/logger.ts'
import { ToySite } from '../../../../mesh/site-log/test/toy-site.ts'
import type { Reconciler } from '../../../framework/reconciler.ts'
import { PodGates } from '../../../framework/state/pod-gates.ts'
import { start } from './start.ts'

test('a takeover ends the wait for booting neighbours, but a takeover before the boot does not', () =>
  inFakeTime(1, async () => {
    const site = new ToySite(1)
    await site.found()
    const own = site.nodes[0]!.log!
    await own.takeOver()
    const { gives, runnables } = await start({
      options: { worker: { cgroupRoot: '/lab' } },
      assignment: { nodeName: 'a' },
      directory: { worker: '/nonexistent' },
      localApi: { registry: { view: () => ({}) } },
      siteLogs: { own, of: () => own, onChange: () => () => {} },
      podGates: new PodGates(),
      log: silentLogger,
    } as never)
    const endBootWait = mock()
    gives!.shareNeighbours({ endBootWait } as never)
    const { reconciler: reporter } = runnables!.at(-1) as { reconciler: Reconciler }
    await reporter.runNow()
    expect(endBootWait).not.toHaveBeenCalled()
    await own.takeOver()
    await sleep(5000)
    expect(endBootWait).toHaveBeenCalled()
  }))
