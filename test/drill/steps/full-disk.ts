import type { Step } from '../contracts.ts'

/** Another program fills a data disk to the last block. */
export const step: Step = {
  async run(world, { random, hold }) {
    return world.withMachine(random, world.present, async (machine) => {
      world.log(`the disk of ${machine.name} is full`)
      await machine.faults.during('failure', () => machine.withFullDisk(hold))
      world.log(`the disk of ${machine.name} has room again`)
    })
  },
}
