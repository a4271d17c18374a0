/** `scripts/drill` */
import { appendFileSync, existsSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { builtExecutable } from '../lab/lab.ts'
import { loadSteps } from './contracts.ts'
import { type Plan, planOf, possiblePairs, shorten } from './plan.ts'
import { resultsDirectory, runDrill } from './run.ts'

const usage =
  'usage: scripts/drill --seed N [--minutes M] [--pairs FILE] [--plan] | --replay FILE [--shorten]; both take --executable FILE and --out DIRECTORY'

function readFlags() {
  const [text, on] = [{ type: 'string' }, { type: 'boolean' }] as const
  const options = {
    seed: text,
    minutes: text,
    pairs: text,
    replay: text,
    executable: text,
    out: text,
    plan: on,
    shorten: on,
  }
  try {
    const { values } = parseArgs({ options })
    if ((values.seed === undefined) === (values.replay === undefined)) throw new Error('give either --seed or --replay')
    for (const flag of ['seed', 'minutes'] as const)
      if (!/^\d+$/.test(values[flag] ?? '0')) throw new Error(`--${flag} must be a whole number`)
    for (const file of [values.replay, values.executable])
      if (file !== undefined && !existsSync(file)) throw new Error(`there is no file ${file}`)
    return values
  } catch (error) {
    console.error(`drill: ${(error as Error).message}\n${usage}`)
    process.exit(2)
  }
}

const flags = readFlags()
const steps = await loadSteps()
const covered =
  flags.pairs && existsSync(flags.pairs) ? readFileSync(flags.pairs, 'utf8').split('\n').filter(Boolean) : []
const plan: Plan = flags.replay ? await Bun.file(flags.replay).json() : planOf(Number(flags.seed), steps, covered)
if (flags.plan) {
  console.log(JSON.stringify(plan, null, 2))
  process.exit(0)
}

const interruption = new AbortController()
for (const name of ['SIGINT', 'SIGTERM']) process.on(name, () => interruption.abort(new Error('interrupted')))
const options = {
  executable: resolve(flags.executable ?? builtExecutable),
  directory: resolve(flags.out ?? resultsDirectory(flags.seed ?? 'replay')),
  minutes: Number(flags.minutes ?? (flags.replay ? Number.POSITIVE_INFINITY : 20)),
  signal: interruption.signal,
}
const { violations, pairs, played } = await runDrill(plan, options)
if (flags.pairs) appendFileSync(flags.pairs, pairs.map((pair) => `${pair}\n`).join(''))
console.log(`Pairs of steps in this run: ${pairs.join(', ') || 'none'}`)
console.log(`${new Set([...covered, ...pairs]).size} of ${possiblePairs(steps).length} pairs are covered.`)
if (flags.shorten && violations.length > 0) {
  let attempts = 0
  const shortest = await shorten(played, async (shorter) => {
    if (interruption.signal.aborted) return false
    const outcome = await runDrill(shorter, { ...options, directory: join(options.directory, `shorter-${++attempts}`) })
    return outcome.violations[0]?.invariant === violations[0]!.invariant
  })
  await Bun.write(join(options.directory, 'shortest.json'), JSON.stringify(shortest, null, 2))
  console.log(`The shortest failing plan is ${options.directory}/shortest.json.`)
}
process.exit(violations.length === 0 ? 0 : 1)
