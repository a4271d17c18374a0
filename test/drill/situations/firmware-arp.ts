import { answerOnlyArp } from '../../lab/faults/server.ts'
import type { Step } from '../contracts.ts'
import { situation } from '../prediction/situation.ts'

/** The primary is dead, but its firmware answers ARP. */
export const step: Step = situation('binding', async (pair) => {
  const { primary, standby } = pair
  const repair = await answerOnlyArp(primary.server, primary.port, primary.address)
  await Promise.all([primary.powerOff({ keepsLink: true }), pair.expectServiceOn(standby)])
  await repair()
  await primary.boot()
})
