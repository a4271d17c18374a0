import { bootWithoutDataDisk } from '../../lab/faults/server.ts'
import type { Step } from '../contracts.ts'
import { situation } from '../prediction/situation.ts'

/** The primary reboots at once, but without its data disk. */
export const step: Step = situation('binding', async (pair) => {
  const { primary, standby } = pair
  await primary.powerOff()
  await primary.setCable('up')
  const repair = await bootWithoutDataDisk(primary.server)
  await pair.expectServiceOn(standby)
  await repair()
  await primary.boot()
})
