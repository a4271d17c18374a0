import type { Step } from '../contracts.ts'
import { backUp } from '../repair/backups.ts'

/** The administrator backs up the volumes and the cluster. */
export const step: Step = {
  async run(world, { command }) {
    await backUp(world, command)
    await command('skein backup take')
  },
}
