import type { Step } from '../contracts.ts'

const protect = 'skein protect shop --yes'

/** All volumes of the namespace get a replica and automatic failover, and the standby becomes ready. The manual says to repeat a failed command. */
export const step: Step = {
  needs: 'binding',
  async run({ tasks, admin }, { command }) {
    if (!(await command(protect)).ok) tasks.set('protect the namespace', [() => admin.succeeds(protect)])
  },
}
