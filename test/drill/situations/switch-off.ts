import { pullCables } from '../../lab/faults/lan.ts'
import type { Step } from '../contracts.ts'
import { situation } from '../prediction/situation.ts'

/** The site's switch is off for longer than a lease. Neither server has failed, so no write may be lost. */
export const step: Step = situation('binding', async (pair, { random }) => {
  const { world, primary, standby } = pair
  world.log('the switch is off')
  world.round.disturbedProxies.add(primary).add(standby)
  const repair = await pullCables(primary.port, standby.port)
  await world.sleep(random.integer(12_000, 45_000))
  await repair()
  world.log('the switch is on')
  await pair.expectSameContainers(0)
})
