import type { Step } from '../contracts.ts'
import { situation } from '../prediction/situation.ts'
import { dead } from '../status/expected.ts'
import { judgeStatus } from '../status/judge.ts'
import { followRemedy } from '../status/remedy.ts'

/** The standby loses power, perhaps while the primary's agent restarts. */
export const step: Step = situation('binding', async (pair, { random }) => {
  const { world, primary, standby } = pair
  // Only the primary of most volumes keeps its vote in a restart.
  if (random.chance(0.5) && pair.ledgers.length === world.bound!.protectedLedgers.length)
    await primary.restartAgent('SIGTERM')
  await standby.powerOff()
  await pair.expectSameContainers()
  const { finding } = await judgeStatus(world, dead(standby))
  if (finding) await followRemedy(world, finding)
  if (!standby.isOn) await standby.boot()
})
