import type { Step } from '../contracts.ts'
import { situation } from '../prediction/situation.ts'
import type { RealMachine } from '../world/real-machine.ts'

/** Both servers are shut down together, and either one opens the shop alone. */
export const step: Step = situation<RealMachine>('real-hosts', async (pair, { random }) => {
  const { primary, standby } = pair
  const [first, second] = random.chance(0.6) ? [standby, primary] : [primary, standby]
  await Promise.all([primary.shutDown(), standby.shutDown()])
  await first.boot()
  await pair.expectServiceOn(first)
  await second.boot()
})
