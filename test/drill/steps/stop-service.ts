import type { Step } from '../contracts.ts'

/** The service is stopped for a while, and its pods keep running. */
export const step: Step = {
  needs: 'real-hosts',
  run: (world, { random, hold }) =>
    world.withMachine(random, world.realHosts, async (machine) => {
      await machine.systemctl('stop skein')
      await machine.faults.during('agent', hold)
      await machine.systemctl('start --no-block skein')
    }),
}
