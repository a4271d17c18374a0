// batch-writer.ts DIRECTORY COUNT: writes the batches up to COUNT of batches.ts, from the first that is not there on, some at
// once, and after each one that is acknowledged makes DIRECTORY/ACKNOWLEDGED as long as its number, which test/shim.c records.
// What it finds when it opens is acknowledged too, as a voter does.
import { ftruncateSync, openSync } from 'node:fs'
import { join } from 'node:path'
import { Random } from '../../../test/random/random.ts'
import { LogStore } from '../engine/log-store.ts'
import { batchOf } from './batches.ts'
import { smallSizes } from './fuzz.ts'

const [directory = '', count = '0'] = process.argv.slice(2)
const store = new LogStore(directory, { sizes: smallSizes })
await store.open()
const acknowledged = openSync(join(directory, 'ACKNOWLEDGED'), 'w')
const found = Number((await store.get('number')) ?? 0)
if (found > 0) ftruncateSync(acknowledged, found)
const random = new Random(found + 1)
for (let number = found + 1; number <= Number(count);) {
  const writes: Promise<void>[] = []
  for (let atOnce = random.chance(1 / 3) ? 5 : 1; atOnce > 0 && number <= Number(count); atOnce--, number++) {
    const own = number
    writes.push(store.write(batchOf(own), false).then(() => ftruncateSync(acknowledged, own)))
  }
  await Promise.all(writes)
}
await store.close()
process.exit()
