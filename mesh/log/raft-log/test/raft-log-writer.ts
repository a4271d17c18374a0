/**
 * Test program: does the steps of a seed to a Raft log and says the number of each once it is acknowledged: by a line, for ever; or,
 * when the directory is recorded for power cuts, by the length of a file, for some hundred steps.
 */
import { existsSync, ftruncateSync, openSync } from 'node:fs'
import { join } from 'node:path'
import CoreStorage from 'hypercore-storage'
import { Random } from '../../../../test/random/random.ts'
import { smallSizes } from '../../../hypercore-store/test/fuzz.ts'
import { RaftLog } from '../raft-log.ts'
import { baseAt, emptyModel, randomStep } from './raft-log-model.ts'

const [directory = '', seed] = process.argv.slice(2)
const isRecorded = existsSync(join(directory, 'db'))
const random = new Random(Number(seed))
const storage = new CoreStorage(directory, isRecorded ? { sizes: smallSizes } : {})
const secret = new Uint8Array(32).fill(3)
const log = await RaftLog.open({ storage, secret, cluster: 'k', base: baseAt(0, 0) })
const acknowledged = isRecorded ? openSync(join(directory, 'db/ACKNOWLEDGED'), 'w') : undefined
let model = emptyModel
for (let step = 1; !isRecorded || step <= 400; step++) {
  const { act, after } = randomStep(random, model)
  await act(log)
  model = after
  if (acknowledged === undefined) process.stdout.write(`${step}\n`)
  else ftruncateSync(acknowledged, step)
}
process.exit()
