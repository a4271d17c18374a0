import type { Step } from '../contracts.ts'
import { beyondFenceMs, situation } from '../prediction/situation.ts'

/** The standby and the third vote fail together. The return of the third vote is enough. */
export const step: Step = situation('binding', async (pair, { random }) => {
  const { world, standby } = pair
  await world.bound!.withoutArbiter(async () => {
    await standby.powerOff()
    await world.sleep(random.integer(15_000, beyondFenceMs))
  })
  await pair.expectSameContainers(0)
  await standby.boot()
})
