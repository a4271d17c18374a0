import type { Step } from '../contracts.ts'
import type { Machine } from '../world/machine.ts'

/**
 * Another program fills a data disk to the last block. If that server is the primary of a sparse volume, the disk of the volume's
 * mirror or copy may fill too. Writes then have room on neither server, and must continue afterwards without a loss.
 */
export const step: Step = {
  run(world, { random, hold }) {
    const fill = async (machine: Machine, during: () => Promise<void>): Promise<void> => {
      world.log(`the disk of ${machine.name} is full`)
      await machine.faults.during('failure', () => machine.withFullDisk(during))
      world.log(`the disk of ${machine.name} has room again`)
    }
    return world.withMachine(random, world.present, (machine) =>
      fill(machine, async () => {
        const names = world.ledgers.flatMap(({ held }) => (held.primary === machine.name ? held.copies : []))
        // Waiting for a busy server could deadlock with another step.
        const replicas = world.present.filter(({ name, isOn, isBusy }) => names.includes(name) && isOn && !isBusy)
        if (replicas.length === 0 || random.chance(0.5)) return hold()
        await world.withMachine(random, replicas, (replica) => fill(replica, hold))
      }),
    )
  },
}
