import { hangGuard } from '../../lab/faults/server.ts'
import type { Step } from '../contracts.ts'
import { situation } from '../prediction/situation.ts'

/** The primary's guard hangs, and its agent must replace it in time. */
export const step: Step = situation('binding', async (pair) => {
  const { world, primary } = pair
  world.log(`the guard of ${primary.name} hangs`)
  const repair = await hangGuard(primary.server)
  await pair.expectSameContainers()
  await repair()
})
