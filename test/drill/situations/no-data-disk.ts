import { bootWithoutDataDisk } from '../../lab/faults/server.ts'
import type { Step } from '../contracts.ts'
import { situation } from '../prediction/situation.ts'
import { dead } from '../status/expected.ts'
import { judgeStatus } from '../status/judge.ts'

/** The primary reboots at once, but without its data disk. */
export const step: Step = situation('binding', async (pair) => {
  const { world, primary, standby } = pair
  await primary.powerOff()
  await primary.setCable('up')
  const repair = await bootWithoutDataDisk(primary.server)
  await pair.expectServiceOn(standby)
  await judgeStatus(world, dead(primary))
  await repair()
  await primary.boot()
})
