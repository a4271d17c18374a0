import { until } from '../../lab/until.ts'
import type { Step } from '../contracts.ts'
import { restoreCluster } from '../repair/disaster.ts'
import { addServer, giveUp, hasQuorum } from '../repair/membership.ts'

/** All full peers die with their disks, and the cluster is restored from the bucket. */
export const step: Step = {
  isDestructive: true,
  async run(world, { random }) {
    const [first, ...others] = world.peers
    await until('the servers are free', () => world.peers.every(({ isBusy }) => !isBusy), 600_000)
    await Promise.all(
      [first!, ...others].map((machine) => {
        world.round.lostDisks.add(machine.name)
        return world.destroy(machine)
      }),
    )
    restoreCluster(world, random.chance(0.5) ? first! : await world.addMachine(first!.site, 'peer'))
    for (const machine of others)
      world.tasks.set(`replace ${machine.name}`, [
        () => hasQuorum(world),
        () => giveUp(world, machine.name),
        () => addServer(world, machine),
      ])
  },
}
