import type { Step } from '../contracts.ts'
import { dropping } from '../world/site.ts'

/** A site's internet connection fails several times in a row. */
export const step: Step = {
  minServers: 3,
  async run(world, { random }) {
    const { name, router } = random.pick(world.sites)
    const pause = () => world.sleep(random.integer(1000, 12_000))
    for (let flap = 0; flap < 4; flap++) {
      world.log(`the line of ${name} flaps`)
      await dropping(router, 'forward', 'iifname "wan" drop; oifname "wan"', pause)
      await pause()
    }
  },
}
