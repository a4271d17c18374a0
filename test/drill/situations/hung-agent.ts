import { hangAgent } from '../../lab/faults/server.ts'
import type { Step } from '../contracts.ts'
import { beyondFenceMs, situation } from '../prediction/situation.ts'

/** The primary's agent hangs until its copies are stale. Somebody then switches the server off and on. */
export const step: Step = situation('binding', async (pair, { random }) => {
  const { world, primary, standby } = pair
  world.log(`the agent of ${primary.name} hangs`)
  await primary.faults.during('agent', async () => {
    await hangAgent(primary.server)
    await pair.expectSameContainers(random.integer(50_000, 60_000))
  })
  await primary.powerOff()
  await world.sleep(1.5 * beyondFenceMs)
  await primary.boot()
  await pair.expectServiceOn(primary, standby)
})
