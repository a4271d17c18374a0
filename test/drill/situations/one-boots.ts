import type { Step } from '../contracts.ts'
import { beyondFenceMs, situation } from '../prediction/situation.ts'

/** Both servers lose power, and one boots. The primary starts alone, whereas a copy may wait minutes for it. */
export const step: Step = situation('binding', async (pair, { random }) => {
  const { world, primary, standby } = pair
  const [first, second] = random.chance(0.6) ? [primary, standby] : [standby, primary]
  await Promise.all([primary.powerOff(), standby.powerOff()])
  await first.boot()
  await (first === primary ? pair.expectServiceOn(primary) : world.sleep(1.5 * beyondFenceMs))
  await second.boot()
  await pair.expectServiceOn(primary, standby)
})
