import type { Step } from '../contracts.ts'
import { beyondFenceMs, situation } from '../prediction/situation.ts'

/** The primary loses power, and boots before, during or just after its fence. */
export const step: Step = situation('binding', async (pair, { random }) => {
  const { world, primary, standby } = pair
  await primary.powerOff()
  await world.sleep(random.below(beyondFenceMs))
  await primary.boot()
  await pair.expectServiceOn(primary, standby)
})
