import type { Step } from '../contracts.ts'
import { ports } from '../world/services.ts'
import { dropping } from '../world/site.ts'

/** Packets to the registry are dropped. */
export const step: Step = {
  async run(world, { hold }) {
    world.log('the registry is unreachable')
    await dropping(world.outside.host, 'input', `tcp dport ${ports.registry}`, hold)
    world.log('the registry is back')
  },
}
