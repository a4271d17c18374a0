import type { Step } from '../contracts.ts'

/** One server loses power, and with it all unflushed data. */
export const step: Step = {
  async run(world, { random, hold }) {
    return world.withMachine(random, world.present, async (machine) => {
      await machine.powerOff()
      await hold()
      await machine.boot()
    })
  },
}
