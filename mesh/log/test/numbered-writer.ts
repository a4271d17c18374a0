/** Test program for `cutPower`: a lone voter commits 600 numbered payloads, and raises the feature level during the 22nd. */
import { ftruncateSync, openSync } from 'node:fs'
import { join } from 'node:path'
import { compactStorageLevel } from '../codec/feature-level.ts'
import { numberedPayload, openSmallVoter } from './small-voter.ts'

const directory = process.argv[2]!
const { log } = await openSmallVoter(directory)
const acknowledged = openSync(join(directory, 'db/ACKNOWLEDGED'), 'w')
for (let number = 1; number <= 600; number++) {
  await Promise.all([number === 22 && log.raiseFeatureLevel(compactStorageLevel), log.propose(numberedPayload(number))])
  ftruncateSync(acknowledged, number)
  if (number % 5 === 0) await log.flush()
}
await log.close()
process.exit()
