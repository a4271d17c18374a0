import type { Step } from '../contracts.ts'

/** A site's internet connection fails several times in a row. */
export const step: Step = {
  minServers: 3,
  async run(world, { random }) {
    const site = random.pick(world.sites)
    const pause = () => world.sleep(random.integer(1000, 12_000))
    for (let flap = 0; flap < 4; flap++) {
      world.log(`the line of ${site.name} flaps`)
      await site.dropOnLine('iifname "wan" drop; oifname "wan"', pause)
      await pause()
    }
  },
}
