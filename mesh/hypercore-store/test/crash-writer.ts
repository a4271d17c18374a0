// crash-writer.ts DIRECTORY SEED: appends, truncates and clears one core until it is killed. Prints what it is about to do
// (`truncate LENGTH`) and what is acknowledged (`is LENGTH FORK`), a line each. The blocks of a longer core are logged as references.
import { writeSync } from 'node:fs'
import CoreStorage from 'hypercore-storage'
import { Random } from '../../../test/random/random.ts'
import type { Put } from '../backend.ts'
import { openCore } from './crash.ts'
import { smallSizes } from './fuzz.ts'

const [directory = '', seed = '1'] = process.argv.slice(2)
const random = new Random(Number(seed))
const storage = new CoreStorage(directory, { sizes: smallSizes })
const core = await openCore(storage)
const { backend } = storage.db
const say = (line: string): number => writeSync(1, `${line}\n`)
say(`is ${core.length} ${core.fork}`)
for (;;) {
  if (core.length > 20 && random.chance(1 / 15)) {
    const length = core.length - 1 - random.below(10)
    say(`truncate ${length}`)
    await core.truncate(length)
  } else if (core.length > 40 && random.chance(1 / 40)) {
    await core.clear(0, core.length - 20 - random.below(20))
  } else {
    const blocks = Array.from({ length: random.chance(1 / 4) ? 1 + random.below(30) : 1 }, (_, offset) =>
      Buffer.from(`block ${core.length + offset} of fork ${core.fork} ${'.'.repeat(random.below(700))}`),
    )
    if (core.length > 200) {
      const entries = blocks.map((value, offset): Put => {
        const payload = { block: core.length + offset, sizeBytes: value.byteLength - 3 }
        return { kind: 'put', key: `\xf0${offset}`, value, payload }
      })
      await backend.write(entries, false)
    }
    await core.append(blocks)
  }
  say(`is ${core.length} ${core.fork}`)
}
