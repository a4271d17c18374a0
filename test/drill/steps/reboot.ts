import type { Step } from '../contracts.ts'

/** A server is rebooted without a drain. An agent that held logind's lock must have stopped the pods itself. */
export const step: Step = {
  needs: 'real-hosts',
  run: (world, { random }) =>
    world.withMachine(random, world.realHosts, async (machine) => {
      const hasLock = (await machine.shell('systemd-inhibit --list')).stdout.includes('Skein')
      await machine.rebootBy('shutdown', () => machine.systemctl('reboot'))
      const { stdout } = await machine.shell('journalctl --boot=-1 --unit=skein --output=cat | grep shutdown')
      if (hasLock && !stdout.includes('the pods have stopped for the shutdown'))
        throw new Error(`${machine.name} rebooted before its agent had stopped the pods:\n${stdout}`)
    }),
}
