import { pvcText } from '../../../agent/feature/data/volumes/shared/summary.ts'
import { type Step, skipped } from '../contracts.ts'
import { addServer } from '../repair/membership.ts'
import { begin } from '../repair/tasks.ts'

/** A full peer's volumes are converted, and it is drained, removed and wiped. No write may be lost. */
export const step: Step = {
  isDestructive: true,
  minServers: 2,
  async run(world, { random, command }) {
    const { admin, ledgers, peers } = world
    const project = ledgers.find(({ owner }) => owner === 'compose')
    const machine = random.pick(peers.filter(({ name }) => name !== project?.held.primary))
    if (!machine) return skipped
    admin.home = peers.find((other) => other !== machine)
    const remove = `skein node remove ${machine.name} --drain --timeout 1m`
    await addServer(world, machine)
    world.tasks.set(`retire ${machine.name}`, [
      async () => {
        const local = (await admin.volumes())?.filter(
          ({ mode, primary }) => mode === 'local-path' && primary === machine.name,
        )
        for (const volume of local ?? []) await admin.run(`skein volumes convert ${pvcText(volume)} --class replicated`)
        return local?.length === 0
      },
      async () => {
        if ((await command(remove)).ok) return true
        const { ok, text } = await admin.run(remove)
        return ok || text.includes('no node is named')
      },
      async () => !machine.isBusy && world.destroy(machine).then(() => true),
    ])
    await begin(world)
  },
}
