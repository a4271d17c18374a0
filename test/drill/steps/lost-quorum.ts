import type { Step } from '../contracts.ts'
import { replacing } from '../repair/membership.ts'

/** All full peers but one die with their disks. */
export const step: Step = {
  isDestructive: true,
  minServers: 3,
  async run(world, { random }) {
    const doomed = random.sample(world.peers, world.peers.length - 1)
    await Promise.all(
      doomed.map((one) =>
        world.withMachine(random, [one], async (machine) => {
          world.round.lostDisks.add(machine.name)
          await world.destroy(machine)
          world.tasks.set(`replace ${machine.name}`, replacing(world, machine, false))
        }),
      ),
    )
  },
}
