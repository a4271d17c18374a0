import { until } from '../../lab/until.ts'
import { type Step, skipped } from '../contracts.ts'
import { restoreCluster, uninstallState } from '../repair/disaster.ts'
import { hasQuorum, joining } from '../repair/membership.ts'

/** The newest snapshot is restored on a former voter. All disks are intact. */
export const step: Step = {
  isDestructive: true,
  async run(world, { random }) {
    await until('the servers are free', () => world.peers.every(({ isBusy }) => !isBusy), 600_000)
    const voters = (await world.admin.machine?.status())?.quorum?.voters ?? []
    const [first, ...others] = random
      .sample(voters, Math.floor(voters.length / 2) + 1)
      .flatMap((name) => world.named(name) ?? [])
    if (!first || [first, ...others].some(({ isBusy }) => isBusy)) return skipped
    await Promise.all([first, ...others].map((machine) => uninstallState(world, machine)))
    restoreCluster(world, first)
    for (const machine of others)
      world.tasks.set(`join ${machine.name}`, [() => hasQuorum(world), ...joining(world, machine)])
  },
}
