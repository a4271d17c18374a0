/** `bun run-seeds.ts FIRST COUNT [--trace] [--step N] [--until TEXT]`: see DESIGN.md. */
import { parseArgs } from 'node:util'
import { simulate } from './simulation.ts'

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { trace: { type: 'boolean' }, step: { type: 'string', default: '1' }, until: { type: 'string' } },
})
const [first = 0, count = 1] = positionals.map(Number)
const step = Number(values.step)
if (![first, count, step].every((value) => Number.isInteger(value) && value >= 0))
  throw new Error('FIRST, COUNT and --step must be whole numbers')
const totals: Record<string, number> = {}
let failures = 0
for (let done = 1; done <= count; done++) {
  const seed = first + (done - 1) * step
  const { failure, counts } = await simulate(seed, values.trace ? console.log : undefined)
  for (const [name, times] of Object.entries(counts)) totals[name] = (totals[name] ?? 0) + times
  if (failure) {
    failures++
    console.log(`seed ${seed}: ${failure}`)
    if (values.until !== undefined && failure.includes(values.until)) break
  }
  if (done % 250 === 0 || done === count) {
    const { user, system } = process.cpuUsage()
    console.log(`${done} seeds, ${failures} failed, ${Math.round((user + system) / 1000 / done)} ms of CPU each`)
  }
}
console.log(JSON.stringify(totals, Object.keys(totals).sort()))
process.exit(failures > 0 ? 1 : 0)
