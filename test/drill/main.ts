/** `scripts/drill` */
import { appendFileSync, existsSync, readFileSync, statSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { builtExecutable } from '../lab/lab.ts'
import { loadSteps } from './contracts.ts'
import { type Plan, planOf, possiblePairs, shorten, situationsOf, situationTopologies } from './plan.ts'
import { parsePlan } from './replay-file.ts'
import { resultsDirectory, runDrill } from './run.ts'

const usage = `usage: scripts/drill (--seed N [--situations TOPOLOGY] | --replay FILE) [--minutes M] [--rounds N]
                     [--pairs FILE] [--plan] [--shorten] [--executable FILE] [--out DIRECTORY]`

function refuse(problem: string): never {
  console.error(`drill: ${problem}`)
  process.exit(2)
}

const statOf = (path: string) => statSync(path, { throwIfNoEntry: false })

function readFlags() {
  const [text, on] = [{ type: 'string' }, { type: 'boolean' }] as const
  const options = {
    seed: text,
    situations: text,
    minutes: text,
    rounds: text,
    pairs: text,
    replay: text,
    executable: text,
    out: text,
    plan: on,
    shorten: on,
    help: on,
  }
  try {
    const { values } = parseArgs({ options })
    if (values.help) return values
    if ((values.seed === undefined) === (values.replay === undefined)) throw new Error('give either --seed or --replay')
    for (const flag of ['seed', 'minutes', 'rounds'] as const)
      if (!/^\d+$/.test(values[flag] ?? '0')) throw new Error(`--${flag} must be a whole number`)
    if (values.situations !== undefined && !(values.seed && situationTopologies.includes(values.situations)))
      throw new Error(`--situations needs --seed, and one of ${situationTopologies.join(', ')}`)
    for (const file of [values.replay, values.executable])
      if (file !== undefined && !statOf(file)?.isFile()) throw new Error(`there is no file ${file}`)
    const { executable, pairs, out } = values
    if (executable && !Bun.which(resolve(executable))) throw new Error(`${executable} is not executable`)
    if (pairs && !(statOf(pairs)?.isFile() ?? existsSync(dirname(pairs))))
      throw new Error('--pairs must be a file in a directory that exists')
    if (out === '' || (out && statOf(out)?.isFile())) throw new Error('--out must be a directory')
    if (out && ['timeline.txt', 'plan.json'].some((name) => existsSync(join(out, name))))
      throw new Error(`${out} has the results of another run: delete them, or choose another --out`)
    return values
  } catch (error) {
    return refuse(`${(error as Error).message}\n${usage}`)
  }
}

function readPlan(file: string): Plan {
  try {
    return parsePlan(readFileSync(file, 'utf8'), steps)
  } catch (error) {
    return refuse(`${file}: ${(error as Error).message}`)
  }
}

function choosePlan(): Plan {
  if (flags.replay) return readPlan(flags.replay)
  const seed = Number(flags.seed ?? 0)
  return flags.situations && !flags.help
    ? situationsOf(seed, flags.situations as Plan['topology'], steps)
    : planOf(seed, steps, covered)
}

const flags = readFlags()
const steps = await loadSteps()
const pairsText = flags.pairs && existsSync(flags.pairs) ? readFileSync(flags.pairs, 'utf8') : ''
const listed = pairsText.split('\n').map((line) => line.trim())
if (listed.some((line) => !/^(\S+ \+ \S+)?$/.test(line))) refuse(`each line of ${flags.pairs} must be STEP + STEP`)
const covered = possiblePairs(steps).filter((pair) => listed.includes(pair))
const plan = choosePlan()
if (flags.rounds) plan.rounds.splice(Number(flags.rounds))
if (flags.plan || flags.help) {
  await Bun.write(Bun.stdout, `${flags.help ? usage : JSON.stringify(plan, null, 2)}\n`)
  process.exit(0)
}

const interruption = new AbortController()
for (const name of ['SIGINT', 'SIGTERM'])
  process.on(name, () => {
    console.error('drill: waiting for the running commands, and then removing the lab')
    interruption.abort(new Error('interrupted'))
  })
const options = {
  executable: resolve(flags.executable ?? builtExecutable),
  directory: resolve(flags.out ?? resultsDirectory(flags.seed ?? 'replay')),
  minutes: Number(flags.minutes ?? (flags.replay || flags.rounds ? Number.POSITIVE_INFINITY : 20)),
  signal: interruption.signal,
}
const { violations, pairs, played } = await runDrill(plan, options)
const newLines = [...new Set(pairs)].filter((pair) => !listed.includes(pair)).map((pair) => `${pair}\n`)
if (flags.pairs) appendFileSync(flags.pairs, (listed.at(-1) ? '\n' : '') + newLines.join(''))
console.log(`Pairs of steps in this run: ${pairs.join(', ') || 'none'}`)
console.log(`${new Set([...covered, ...pairs]).size} of ${possiblePairs(steps).length} pairs are covered.`)
if (flags.shorten && violations.length > 0) {
  let attempts = 0
  const shortest = await shorten(played, async (shorter) => {
    if (interruption.signal.aborted) return false
    const directory = join(options.directory, `shorter-${++attempts}`)
    const outcome = await runDrill(shorter, { ...options, directory, minutes: Number.POSITIVE_INFINITY })
    return outcome.violations.some(({ invariant }) => invariant === violations[0]!.invariant)
  })
  await Bun.write(join(options.directory, 'shortest.json'), JSON.stringify(shortest, null, 2))
  console.log(`The shortest failing plan is ${options.directory}/shortest.json.`)
}
process.exit(violations.length > 0 ? 1 : interruption.signal.aborted ? 130 : 0)
