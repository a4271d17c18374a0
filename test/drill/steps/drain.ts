import { type Step, skipped } from '../contracts.ts'

/** A server is drained for maintenance. */
export const step: Step = {
  stopsApplications: true,
  async run(world, { random, command, hold }) {
    const name = random.pick(world.present)?.name
    if (!name) return skipped
    await command(`kubectl drain ${name} --ignore-daemonsets --delete-emptydir-data --timeout=40s`)
    await hold()
    // A lost server's replacement inherits the cordon. With a selector, the command also succeeds for a removed node.
    world.tasks.set(`uncordon ${name}`, [
      () => world.admin.succeeds(`kubectl uncordon -l kubernetes.io/hostname=${name}`),
    ])
  },
}
