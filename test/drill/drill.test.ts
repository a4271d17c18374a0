import { expect, test } from 'bun:test'
import { builtExecutable } from '../lab/lab.ts'
import type { Plan } from './plan.ts'
import { resultsDirectory, runDrill } from './run.ts'

/** The learner dies with its `local-path` volume and is replaced under its name, while the voter loses power. */
const plan: Plan = {
  seed: 2,
  topology: 'two',
  features: [],
  rounds: [
    [
      { name: 'lost-server', seed: 8, delaySeconds: 2, manner: 'once' },
      { name: 'power-cut', seed: 2, delaySeconds: 3, manner: 'once' },
      { name: 'revoke-user', seed: 1, delaySeconds: 0, manner: 'repeated' },
    ],
  ],
}

test('a short drill keeps all invariants', async () => {
  const directory = resultsDirectory('short')
  const { violations, pairs } = await runDrill(plan, { executable: builtExecutable, directory, minutes: 15 })
  expect(violations).toEqual([])
  expect(pairs).toContain('lost-server + power-cut')
  expect(await Bun.file(`${directory}/timeline.txt`).text()).toMatch(/shop\/local has lost .* as the manual allows/)
}, 1_100_000)
