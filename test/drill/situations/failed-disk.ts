import { yieldEveryMs } from '../../../agent/control/object/failover-timing.ts'
import type { Step } from '../contracts.ts'
import { situation } from '../prediction/situation.ts'
import { diskFailed } from '../status/expected.ts'
import { judgeStatus } from '../status/judge.ts'

/** All I/O on the primary's data disk fails. Its guard keeps running, so the server must yield its pods. */
export const step: Step = situation('namespace-hosts', async (pair) => {
  const { world, primary, standby } = pair
  await world.sleep(Math.max(0, world.bound!.yieldedMs + yieldEveryMs - Date.now()))
  world.log(`the disk of ${primary.name} fails`)
  await primary.faults.during('failure', async () => {
    primary.server.disk!.shutDown()
    await pair.expectServiceOn(standby)
    await judgeStatus(world, diskFailed(primary))
  })
  world.bound!.yieldedMs = Date.now()
  await primary.powerOff()
  await primary.boot()
})
