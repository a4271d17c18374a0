/**
 * `scripts/bench room`: what an idle server of a protected site costs, and how long a failover takes, by the size of the site.
 *
 *   --real LIST        the sizes to run as real agents, one after the other. Default: 3,12
 *   --simulated LIST   the sizes to run in the failover simulator. Default: 3,12,50
 *   --executable FILE  the real agents' executable. Default: dist/skein
 *
 * An empty list skips that part.
 */
import '../../lab/needs-root.ts'
import { loadavg } from 'node:os'
import { resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { builtExecutable } from '../../lab/lab.ts'
import { measureRealRoom } from './real-room.ts'
import { type RoomResult, rowsOf } from './report.ts'
import { bidFramesPerSecond, measureSimulatedRoom } from './simulated-room.ts'

const { values } = parseArgs({
  options: {
    real: { type: 'string', default: '3,12' },
    simulated: { type: 'string', default: '3,12,50' },
    executable: { type: 'string', default: builtExecutable },
  },
})

function sizesOf(list: string): number[] {
  const sizes = list === '' ? [] : list.split(',').map(Number)
  if (sizes.some((size) => !Number.isInteger(size) || size < 3 || size > 200))
    throw new Error(`expected numbers of servers from 3 to 200, such as 3,12, but got ${list}`)
  return sizes
}

const [real, simulated] = [sizesOf(values.real), sizesOf(values.simulated)]
const interruption = new AbortController()
for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(name, () => interruption.abort())

const figures: string[] = []
function print(site: string, result: RoomResult): void {
  console.table(rowsOf(site, result))
  figures.push(`failover-${site.replace(' ', '-')}-s ${result.failoverSeconds.toFixed(1)}`)
  console.log(`${figures.at(-1)}, load ${loadavg()[0]!.toFixed(1)}`)
}

for (const size of real)
  print(`${size} real`, await measureRealRoom(size, resolve(values.executable), interruption.signal))
for (const size of simulated) {
  interruption.signal.throwIfAborted()
  print(`${size} simulated`, await measureSimulatedRoom(size))
  const bids = [1, 3, 20].map((addresses) => `${bidFramesPerSecond(size, addresses)} with ${addresses}`)
  console.log(`bids that each server hears in a second, by the number of addresses: ${bids.join(', ')}`)
}
console.log(`room: ${figures.join(', ')}`)
// The simulator's models leave real timers behind.
process.exit(0)
