import type { Step } from '../contracts.ts'

/** A site gets another name. */
export const step: Step = {
  async run(world, { random, command }) {
    const site = random.pick(world.sites)
    const name = `site${site.number}-${random.below(1000)}`
    const rename = `skein site rename ${site.name} ${name}`
    if ((await command(rename)).ok || (await world.admin.succeeds(rename))) site.name = name
  },
}
