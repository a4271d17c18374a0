import type { Step } from '../contracts.ts'

/** A site's internet connection fails. */
export const step: Step = {
  run: (world, { random, hold }) => world.cutOff(random.pick(world.sites), hold),
}
