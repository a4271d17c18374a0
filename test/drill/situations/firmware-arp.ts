import { answerOnlyArp } from '../../lab/faults/server.ts'
import type { Step } from '../contracts.ts'
import { situation } from '../prediction/situation.ts'
import { dead } from '../status/expected.ts'
import { judgeStatus } from '../status/judge.ts'

/** The primary is dead, but its firmware answers ARP. */
export const step: Step = situation('binding', async (pair) => {
  const { world, primary, standby } = pair
  const repair = await answerOnlyArp(primary.server, primary.port, primary.address)
  await Promise.all([primary.powerOff({ keepsLink: true }), pair.expectServiceOn(standby)])
  await judgeStatus(world, dead(primary))
  await repair()
  await primary.boot()
})
