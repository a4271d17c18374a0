import { expect, test } from 'bun:test'
import { builtExecutable } from '../lab/lab.ts'
import { loadSteps } from './contracts.ts'
import { planOf, releaseRounds } from './plan.ts'
import { resultsDirectory, runDrill } from './run.ts'

const seed = process.env.SKEIN_SEED ?? '41'

test(`the drill of seed ${seed} keeps all invariants`, async () => {
  const options = {
    executable: builtExecutable,
    directory: resultsDirectory(seed),
    minutes: 25,
    minRounds: releaseRounds,
  }
  const { violations, pairs } = await runDrill(planOf(Number(seed), await loadSteps()), options)
  expect(violations).toEqual([])
  expect(pairs).not.toEqual([])
}, 3_600_000)
