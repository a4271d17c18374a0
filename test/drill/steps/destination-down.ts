import type { Step } from '../contracts.ts'
import { ports } from '../world/services.ts'
import { dropping } from '../world/site.ts'

/** Packets to the backup destination are dropped. */
export const step: Step = {
  async run(world, { hold }) {
    world.log('the backup destination is unreachable')
    await dropping(world.outside.host, 'input', `tcp dport ${ports.s3}`, hold)
    world.log('the backup destination is back')
  },
}
