import type { Step } from '../contracts.ts'
import { replacing } from '../repair/membership.ts'
import { begin } from '../repair/tasks.ts'
import { credentialOf } from '../world/administrator.ts'

/** docs/tasks/stolen-server.md. The thief then switches the server on. */
export const step: Step = {
  isDestructive: true,
  minServers: 2,
  async run(world, { random }) {
    return world.withMachine(random, await world.redundant(), async (machine) => {
      const [{ admin, round, revoked }, { name, role }] = [world, machine]
      // The thief can create this from the disk. The agent will not, because a former member stands still.
      const { ok, stdout } = await admin.read('skein kubeconfig', machine, 20_000)
      machine.isGone = true
      round.lostDisks.add(name)
      await machine.powerOff()
      world.log(`${name} is stolen`)
      const isOut = async () => (await admin.members())?.includes(name) === false
      const lockOut = async () => {
        const which = (await isOut()) ? '--exposed --since 10m' : `--stolen ${name} --force`
        return role === 'edge' || admin.succeeds(`skein keys rotate ${which} --retire-after 0s`)
      }
      const switchOn = async () => {
        await machine.boot()
        await world.sleep(20_000)
        revoked.set(name, ok ? credentialOf(stdout) : undefined)
        await world.destroy(machine)
        return true
      }
      world.tasks.set(`replace ${name}`, [
        lockOut,
        () => admin.renewKubeconfig(),
        ...replacing(world, machine, false),
        switchOn,
      ])
      await begin(world)
    })
  },
}
