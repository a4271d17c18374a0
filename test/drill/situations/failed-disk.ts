import type { Step } from '../contracts.ts'
import { situation } from '../prediction/situation.ts'

/** All I/O on the primary's data disk fails. Its guard keeps running, so the server must yield its pods. */
export const step: Step = situation('namespace-hosts', async (pair) => {
  const { world, primary, standby } = pair
  world.log(`the disk of ${primary.name} fails`)
  await primary.faults.during('failure', async () => {
    primary.server.disk!.shutDown()
    await pair.expectServiceOn(standby)
  })
  await primary.powerOff()
  await primary.boot()
})
