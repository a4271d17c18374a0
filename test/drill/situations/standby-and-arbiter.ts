import type { Step } from '../contracts.ts'
import { beyondFenceMs, situation } from '../prediction/situation.ts'

/** By then, the standby has waived its failover, or the votes have moved. */
const laterMs = 120_000

/** The standby fails together with the third vote, whose return is then enough, or so much later that the primary needs neither. */
export const step: Step = situation('binding', async (pair, { random }) => {
  const { world, standby } = pair
  await world.bound!.withoutArbiter(async () => {
    const isLater = random.chance(0.5)
    if (isLater) await world.sleep(laterMs)
    await standby.powerOff()
    await (isLater ? pair.expectSameContainers() : world.sleep(random.integer(15_000, beyondFenceMs)))
  })
  await pair.expectSameContainers(0)
  await standby.boot()
})
