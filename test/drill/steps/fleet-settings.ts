import type { NodeProgress } from '../../../agent/feature/operations/upgrade/node-settings/rpc.ts'
import type { Step } from '../contracts.ts'

/** A node gets a setting from the cluster and loses it again. The cluster must accept its own export. */
export const step: Step = {
  async run(world, { random, command }) {
    const { admin, outside, tasks } = world
    const machine = random.pick(world.present)
    const set = `skein node set --node ${machine.name} max-pods=${90 + random.below(20)}`
    const unset = `skein node unset --node ${machine.name} max-pods`
    await command(set)
    // Repeating the command tries a failed change again, and makes it again after a restore.
    const isApplied = (line: string) => async (): Promise<boolean> => {
      await admin.read(machine.isGone ? unset : line)
      const { nodes } = (await admin.json<{ nodes: NodeProgress[] }>('skein node settings')) ?? {}
      return nodes?.every(({ state }) => state === 'Done') === true
    }
    async function acceptsExport(): Promise<boolean> {
      const { ok, stdout } = await admin.read('skein export --secrets')
      outside.write('export.yaml', stdout)
      const apply = 'kubectl apply --server-side --force-conflicts --dry-run=server'
      return ok && admin.succeeds(`${apply} -f ${outside.path('export.yaml')}`)
    }
    tasks.set(`change the settings of ${machine.name}, and export`, [isApplied(set), acceptsExport, isApplied(unset)])
  },
}
