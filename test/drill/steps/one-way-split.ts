import type { Step } from '../contracts.ts'

/** A site can only send, or only receive. */
export const step: Step = {
  minServers: 3,
  async run(world, { random, hold }) {
    const [site, direction] = [random.pick(world.sites), random.pick(['iifname', 'oifname'])]
    world.log(`${site.name} cannot ${direction === 'iifname' ? 'receive' : 'send'}`)
    await site.dropOnLine(`${direction} "wan"`, hold)
    world.log(`the line of ${site.name} is back`)
  },
}
