import type { Step } from '../contracts.ts'

/** A server is rebooted without a drain. */
export const step: Step = {
  needs: 'real-hosts',
  run: (world, { random }) =>
    world.withMachine(random, world.realHosts, (machine) =>
      machine.rebootBy('shutdown', () => machine.systemctl('reboot')),
    ),
}
