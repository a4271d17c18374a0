import { isolateBehindArpProxy } from '../../lab/faults/lan.ts'
import type { Step } from '../contracts.ts'
import { situation } from '../prediction/situation.ts'
import { dead } from '../status/expected.ts'
import { judgeStatus } from '../status/judge.ts'

/** The primary is isolated behind a bridge that answers ARP for other hosts. */
export const step: Step = situation('binding', async (pair) => {
  const { world, primary, standby } = pair
  world.log(`${primary.name} is isolated behind proxy ARP`)
  await primary.faults.during('failure', async () => {
    const repair = await isolateBehindArpProxy(primary.port)
    await pair.expectServiceOn(standby)
    // The client beside the isolated server needs a turn to find a second writer.
    await world.sleep(5000)
    await judgeStatus(world, dead(primary))
    await repair()
  })
})
