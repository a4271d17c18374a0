import type { Step } from '../contracts.ts'
import { dropping } from '../world/site.ts'

/** A site can only send, or only receive. */
export const step: Step = {
  minServers: 3,
  async run(world, { random, hold }) {
    const [{ name, router }, direction] = [random.pick(world.sites), random.pick(['iifname', 'oifname'])]
    world.log(`${name} cannot ${direction === 'iifname' ? 'receive' : 'send'}`)
    await dropping(router, 'forward', `${direction} "wan"`, hold)
    world.log(`the line of ${name} is back`)
  },
}
