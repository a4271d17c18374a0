/** Preloaded into `bun test`. Charges the time since the previous test to the running file, as lines for `parseCosts`. */

import { afterAll, afterEach } from 'bun:test'
import { appendFileSync, readFileSync } from 'node:fs'
import { relative } from 'node:path'

const output = process.env.SKEIN_TEST_COSTS!
const root = process.cwd()
const ticksPerSecond = 100
let charged: { cpu: number; wall: number } | undefined

/** From the kernel, because tests replace the clocks. The four CPU fields are utime, stime, cutime and cstime. */
function charge(tests: number): void {
  const fields = readFileSync('/proc/self/stat', 'latin1').split(') ').at(-1)!.split(' ').map(Number)
  const cpu = fields.slice(11, 15).reduce((sum, ticks) => sum + ticks) / ticksPerSecond
  const wall = Number.parseFloat(readFileSync('/proc/uptime', 'latin1'))
  charged ??= { cpu: 0, wall: fields[19]! / ticksPerSecond }
  appendFileSync(output, `${[relative(root, Bun.main), cpu - charged.cpu, wall - charged.wall, tests].join('\t')}\n`)
  charged = { cpu, wall }
}

afterEach(() => charge(1))
afterAll(() => charge(0))
