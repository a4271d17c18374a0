/** Test program: appends to an operations core, clears most of it again and prunes its tree; for power cuts. */
import { ftruncateSync, openSync } from 'node:fs'
import { join } from 'node:path'
import CoreStorage from 'hypercore-storage'
import { Random } from '../../../../test/random/random.ts'
import { smallSizes } from '../../../hypercore-store/test/fuzz.ts'
import { openOperationsCoreIn, raiseFloor } from '../operations-core.ts'
import { TreePruning } from '../tree-pruning.ts'

const [directory = '', seed] = process.argv.slice(2)
const random = new Random(Number(seed))
const core = await openOperationsCoreIn(
  new CoreStorage(directory, { sizes: smallSizes }),
  new Uint8Array(32).fill(7),
  1,
)
const pruning = new TreePruning(core, 32)
const acknowledged = openSync(join(directory, 'db/ACKNOWLEDGED'), 'w')
let floor = 0
while (core.length < 600) {
  const count = random.integer(1, 30)
  await core.append(Array.from({ length: count }, (_, at) => Buffer.from(`block ${core.length + at}`)))
  ftruncateSync(acknowledged, core.length)
  const end = core.length - random.integer(5, 20)
  if (end <= floor) continue
  await raiseFloor(core, end)
  // Some stay, as what history shows does.
  const cleared = Array.from({ length: end - floor }, (_, at) => floor + at).filter(() => random.chance(0.9))
  for (const block of cleared) await core.clear(block)
  await pruning.prune(
    cleared.map((block) => [block, block + 1] as const),
    end,
  )
  floor = end
}
process.exit()
