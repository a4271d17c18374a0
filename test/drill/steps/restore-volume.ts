import { type Step, skipped } from '../contracts.ts'
import { replaceWithBackup } from '../repair/backups.ts'
import { begin } from '../repair/tasks.ts'

/** A PVC is put back to its last backup. */
export const step: Step = {
  isDestructive: true,
  async run(world, { random, command }) {
    if (!(await world.admin.offers('skein volumes restore', '--replace'))) return skipped
    replaceWithBackup(world, random.pick(world.ledgers).pvc, command)
    await begin(world)
  },
}
