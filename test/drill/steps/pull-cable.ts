import type { Step } from '../contracts.ts'

/** A server keeps running without its network, so it looks dead to its neighbours. */
export const step: Step = {
  minServers: 2,
  async run(world, { random, hold }) {
    return world.withMachine(random, world.present, async (machine) => {
      world.log(`${machine.name} is unplugged`)
      await machine.setCable('down')
      await hold()
      await machine.setCable('up')
      world.log(`${machine.name} is plugged in`)
    })
  },
}
