import type { Step } from '../contracts.ts'

/** A router restarts with another public address. */
export const step: Step = {
  minServers: 3,
  async run(world, { random }) {
    const { name, number, router } = random.pick(world.sites)
    const address = 50 * number + random.below(50)
    world.log(`${name} gets the public address 51.10.0.${address}`)
    await (await world.lab.segment()).restartRouter(router, address)
  },
}
