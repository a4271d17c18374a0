import { separateServers } from '../../lab/faults/lan.ts'
import type { Step } from '../contracts.ts'

const mirrorPort = 29000
/** Longer than a primary waits for its standby. */
const outdatingMs = 20_000

/** A mirror's standby misses writes, because its cable is pulled or the mirror's port is blocked. It must catch up after its return. */
export const step: Step = {
  needs: 'binding',
  run(world, { random, hold }) {
    const { protectedLedgers, servers, site } = world.bound!
    const standbys = servers.filter(({ name }) => protectedLedgers.some(({ held }) => held.mirror === name))
    const stayAway = (): Promise<void> => world.sleep(outdatingMs).then(hold)
    return world.withMachine(random, standbys, async (machine) => {
      if (random.chance(0.5)) return machine.unplugged(stayAway)
      world.log(`the mirror's port is blocked on ${machine.name}`)
      await stayAway().finally(
        await separateServers(site.router, `ip daddr ${machine.address} tcp dport ${mirrorPort}`),
      )
      world.log(`the mirror's port is open on ${machine.name}`)
    })
  },
}
