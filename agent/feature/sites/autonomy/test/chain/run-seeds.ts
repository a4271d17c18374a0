/** `bun run-seeds.ts GLOB FIRST COUNT [--trace] [--until TEXT]`: see docs/internals/failover.md. */
import { parseArgs } from 'node:util'
import { histories } from './histories.ts'
import { simulate } from './simulation.ts'

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { trace: { type: 'boolean' }, until: { type: 'string' } },
})
const [first = 0, count = 1] = positionals.slice(1).map(Number)
if (![first, count].every((value) => Number.isInteger(value) && value >= 0))
  throw new Error('FIRST and COUNT must be whole numbers')
const chosen = [...histories].filter(([name]) => new Bun.Glob(positionals[0] ?? '**').match(name))
if (chosen.length === 0) throw new Error(`GLOB matches none of ${[...histories.keys()].join(', ')}`)
const totals: Record<string, number> = {}
let failures = 0
for (let seed = first; seed < first + count; seed++)
  for (const [name, history] of chosen) {
    const { failure, counts } = await simulate(seed, history, values.trace ? console.log : undefined)
    for (const [what, times] of Object.entries(counts)) totals[what] = (totals[what] ?? 0) + times
    if (!failure) continue
    failures++
    console.log(`${name} ${seed}: ${failure}`)
    if (values.until !== undefined && failure.includes(values.until)) process.exit(1)
  }
const [{ user, system }, runs] = [process.cpuUsage(), count * chosen.length]
console.log(`${runs} histories, ${failures} failed, ${Math.round((user + system) / 1000 / runs)} ms of CPU each`)
console.log(JSON.stringify(totals, Object.keys(totals).sort()))
process.exit(failures > 0 ? 1 : 0)
