import type { Step } from '../contracts.ts'
import { situation } from '../prediction/situation.ts'

/** The standby loses power, perhaps while the primary's agent restarts. */
export const step: Step = situation('binding', async (pair, { random }) => {
  const { world, primary, standby } = pair
  // Only the primary of most volumes keeps its vote in a restart.
  if (random.chance(0.5) && pair.ledgers.length === world.bound!.protectedLedgers.length)
    await primary.restartAgent('SIGTERM')
  await standby.powerOff()
  await pair.expectSameContainers()
  await standby.boot()
})
