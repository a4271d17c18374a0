import { until } from '../../lab/until.ts'
import { type Step, skipped } from '../contracts.ts'
import type { RealMachine } from '../world/real-machine.ts'

const isArmed = async (machine: RealMachine): Promise<boolean> =>
  (await machine.shell('cat /sys/class/watchdog/watchdog0/state')).stdout === 'active\n'

async function hangAgent(machine: RealMachine): Promise<void> {
  const pid = Number((await machine.shell('systemctl show --value --property=MainPID skein')).stdout)
  // An agent that is starting sends no heartbeats.
  const sendsHeartbeats = async () => (await machine.shell(`ls -l /proc/${pid}/fd`)).stdout.includes('heartbeat.json')
  if (!(await sendsHeartbeats())) return
  await machine.signalAgent('STOP')
  await until('the guard kills the agent', () => Bun.sleep(3000).then(async () => !(await sendsHeartbeats())), 300_000)
}

/** The agent of a server with guarded pods hangs, so the guard must kill it. Then both hang, so the watchdog must reset the server. */
export const step: Step = {
  needs: 'real-hosts',
  async run(world, { random }) {
    const armed: RealMachine[] = []
    for (const machine of world.realHosts) if (await isArmed(machine)) armed.push(machine)
    return world.withMachine(random, armed, async (machine) => {
      // Another step may have had the server first, and moved its pods.
      if (!(await isArmed(machine))) return skipped
      await machine.faults.during('agent', () => hangAgent(machine))
      if (!(await isArmed(machine))) return undefined
      world.log(`the agent and the guard of ${machine.name} hang`)
      const signal = async (name: 'STOP' | 'CONT') => {
        await machine.signalAgent(name)
        await machine.shell(`kill -${name} $(pidof skein-guard)`)
      }
      await machine.rebootBy('failure', async () => {
        await signal('STOP')
        // The server may just have become the only voter.
        if (await isArmed(machine)) return
        await signal('CONT')
        await machine.systemctl('reboot')
      })
    })
  },
}
