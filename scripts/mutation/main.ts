/** The command `scripts/mutate`. See docs/internals/mutation-testing.md. */
import { join, relative } from 'node:path'
import { Command } from 'commander'
import { readSource, root } from '../../test/checks/source-files.ts'
import { areas, testsFor } from './areas.ts'
import listed from './equivalent.json'
import { mutantsOf } from './mutants.ts'
import { tryMutant } from './trial.ts'

const goalPercent = 95
const equivalent: Record<string, Record<string, string>> = listed

const command = new Command('scripts/mutate')
  .argument('[targets...]', `files, or the areas ${Object.keys(areas).join(', ')}; by default all`)
  .option('--fast', 'skip the simulators and other slow tests')
  .option('--survivors', 'trust the kills of earlier runs, while you add tests')
  .parse()
const flags = command.opts<{ fast?: boolean; survivors?: boolean }>()

const all = Object.entries(areas).flatMap(([area, groups]) =>
  groups.flatMap((group) => group.files.map((file) => ({ area, file, tests: testsFor(file, group, flags.fast) }))),
)
const chosen = command.args.flatMap((target) => {
  const found = all.filter(({ area, file }) => area === target || file === relative(root, target))
  return found.length > 0
    ? found
    : command.error(`${target} is not listed in scripts/mutation/areas.ts`, { exitCode: 2 })
})

async function verdictOf(file: string, source: string, tests: string[]): Promise<string> {
  const verdicts: string[] = []
  for (const test of tests) if (!verdicts.includes('killed')) verdicts.push(await tryMutant(test, file, source))
  return ['killed', 'undecided', 'survived'].find((verdict) => verdicts.includes(verdict)) ?? 'not loaded'
}

for (const [area, files] of Map.groupBy(new Set(chosen.length > 0 ? chosen : all), ({ area }) => area)) {
  const counts = { killed: 0, missed: 0, equivalent: 0 }
  for (const { file, tests } of files) {
    const original = readSource(file)
    const cache = Bun.file(join(root, 'node_modules/.cache/mutation', `${Bun.hash(original)}.json`))
    const killed = new Set<string>(flags.survivors && (await cache.exists()) ? await cache.json() : [])
    for (const { key, line, source } of mutantsOf(file, original)) {
      const isEquivalent = equivalent[file]?.[key] !== undefined
      // The nearest test also checks the list of equivalent mutants.
      const verdict = killed.has(key)
        ? 'killed'
        : await verdictOf(file, source, isEquivalent ? tests.slice(0, 1) : tests)
      if (verdict === 'killed') killed.add(key)
      counts[killed.has(key) ? 'killed' : isEquivalent ? 'equivalent' : 'missed']++
      if (killed.has(key) && isEquivalent) {
        console.log(`${file}:${line} killed, but listed as equivalent: ${key}`)
        process.exitCode = 1
      } else if (!killed.has(key) && !isEquivalent) console.log(`${file}:${line} ${verdict}: ${key}`)
    }
    await Bun.write(cache, JSON.stringify([...killed]))
  }
  const total = counts.killed + counts.missed
  const percent = (100 * counts.killed) / total
  console.log(`${area}: ${counts.killed} of ${total} killed (${percent.toFixed(1)} %), ${counts.equivalent} equivalent`)
  if (percent < goalPercent) process.exitCode = 1
}
