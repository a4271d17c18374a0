import type { Step } from '../contracts.ts'
import { dropping } from '../world/site.ts'

/** A site's internet connection fails. */
export const step: Step = {
  async run(world, { random, hold }) {
    const { name, router } = random.pick(world.sites)
    world.log(`the line of ${name} is cut`)
    await dropping(router, 'forward', 'iifname "wan" drop; oifname "wan"', hold)
    world.log(`the line of ${name} is back`)
  },
}
