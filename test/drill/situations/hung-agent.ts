import { hangAgent } from '../../lab/faults/server.ts'
import type { Step } from '../contracts.ts'
import { beyondFenceMs, situation } from '../prediction/situation.ts'
import { agentHangs } from '../status/expected.ts'
import { judgeStatus } from '../status/judge.ts'
import { followRemedy } from '../status/remedy.ts'

/** The primary's agent hangs until its copies are stale. Somebody then follows the remedy, or switches the server off and on. */
export const step: Step = situation('binding', async (pair, { random }) => {
  const { world, primary, standby } = pair
  world.log(`the agent of ${primary.name} hangs`)
  const endFault = primary.faults.begin('agent')
  await hangAgent(primary.server)
  // Under systemd, the guard restarts the agent before anyone is alerted.
  const [verdict] = await Promise.all([
    world.realHosts.length > 0 ? undefined : judgeStatus(world, agentHangs(primary)),
    pair.expectSameContainers(random.integer(50_000, 60_000)),
  ])
  endFault()
  if (verdict?.finding && random.chance(0.5) && (await followRemedy(world, verdict.finding)))
    return pair.expectSameContainers()
  await primary.powerOff()
  await world.sleep(1.5 * beyondFenceMs)
  await primary.boot()
  await pair.expectServiceOn(primary, standby)
})
