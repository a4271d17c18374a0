import { removeModule } from '../../lab/faults/server.ts'
import type { Step } from '../contracts.ts'
import { situation } from '../prediction/situation.ts'
import type { RealMachine } from '../world/real-machine.ts'

/** One server after the other boots a kernel that lacks DRBD. The next kernel has it again. */
export const step: Step = situation<RealMachine>('real-hosts', async (pair, { random }) => {
  const { world, primary, standby } = pair
  const rebootBoth = async (): Promise<void> => {
    for (const server of random.sample([primary, standby], 2)) {
      await server.shutDown()
      await server.boot()
      await server.server.ready(300_000)
      await pair.expectServiceOn(primary, standby)
    }
  }
  const repairs = [await removeModule(primary.server, 'drbd'), await removeModule(standby.server, 'drbd')]
  await rebootBoth()
  for (const repair of repairs) await repair()
  await rebootBoth()
  const { admin, tasks, bound } = world
  tasks.set('mirror the volumes again', [
    ...bound!.protectedLedgers.map(
      ({ pvc }) =>
        () =>
          admin.succeeds(`skein protect ${pvc.split('/')[0]} --yes`),
    ),
    () => bound!.isMirrored(),
  ])
})
