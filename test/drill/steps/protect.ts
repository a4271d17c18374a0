import type { Step } from '../contracts.ts'
import type { Result } from '../world/administrator.ts'

const protect = 'skein protect shop --yes'

/** All volumes of the namespace get a replica and automatic failover, and the standby becomes ready. The manual says to repeat a failed command. */
export const step: Step = {
  needs: 'binding',
  async run({ tasks, admin, bound }, { command }) {
    const isDone = async ({ ok, stdout }: Result) =>
      ok || (stdout.includes('is not fully protected') && (await bound!.lacksThirdVote()))
    if (!(await isDone(await command(protect))))
      tasks.set('protect the namespace', [() => admin.run(protect).then(isDone)])
  },
}
