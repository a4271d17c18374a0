import { type Step, skipped } from '../contracts.ts'
import { topologies } from '../plan.ts'
import { addServer } from '../repair/membership.ts'
import { begin } from '../repair/tasks.ts'

/** One more server joins a site. */
export const step: Step = {
  isDestructive: true,
  async run(world, { random }) {
    if (world.present.length > topologies[world.setup.topology].flat().length) return skipped
    await addServer(world, random.pick(world.present))
    await begin(world)
  },
}
