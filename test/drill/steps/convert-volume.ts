import { pvcText } from '../../../agent/feature/data/volumes/shared/summary.ts'
import { type Step, skipped } from '../contracts.ts'

/** A `local-path` volume becomes a `copied` volume. */
export const step: Step = {
  async run(world, { random, command }) {
    const volume = random.pick((await world.admin.volumes())?.filter(({ mode }) => mode === 'local-path') ?? [])
    return volume ? command(`skein volumes convert ${pvcText(volume)} --class replicated`) : skipped
  },
}
