import type { Step } from '../contracts.ts'
import { observe, observeDeath, predict } from '../prediction/observe.ts'

/** After `skein site check`, the site is cut off, and later one of its servers dies. */
export const step: Step = {
  needs: 'binding',
  runsAlone: true,
  async run(world, { random }) {
    const predictions = await predict(world)
    await world.cutOff(world.bound!.site, async () => {
      await observe(world, predictions, { failure: 'cut' })
      await observeDeath(world, random, predictions, 'death-during-cut')
    })
  },
}
