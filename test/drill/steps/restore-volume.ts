import type { Step } from '../contracts.ts'
import { replaceWithBackup } from '../repair/backups.ts'
import { begin } from '../repair/tasks.ts'

/** A PVC is put back to its last backup. */
export const step: Step = {
  isDestructive: true,
  async run(world, { random, command }) {
    replaceWithBackup(world, random.pick(world.ledgers).pvc, command)
    await begin(world)
  },
}
