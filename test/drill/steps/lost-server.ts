import type { Step } from '../contracts.ts'
import { replacing } from '../repair/membership.ts'

/** A server dies with its disk. Its replacement has the same name or another. */
export const step: Step = {
  isDestructive: true,
  minServers: 2,
  async run(world, { random }) {
    return world.withMachine(random, world.present, async (machine) => {
      await world.noteCopies()
      world.round.lostDisks.add(machine.name)
      await world.destroy(machine)
      world.tasks.set(`replace ${machine.name}`, replacing(world, machine, random.chance(0.5)))
    })
  },
}
