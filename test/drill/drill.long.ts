import { expect, test } from 'bun:test'
import { builtExecutable } from '../lab/lab.ts'
import { loadSteps } from './contracts.ts'
import { planOf, releaseRounds } from './plan.ts'
import { resultsDirectory, runDrill } from './run.ts'

const seed = process.env.SKEIN_SEED ?? '41'

test(`the drill of seed ${seed} keeps all invariants`, async () => {
  const plan = planOf(Number(seed), await loadSteps())
  const options = {
    executable: builtExecutable,
    directory: resultsDirectory(seed),
    minutes: Number.POSITIVE_INFINITY,
  }
  const { violations, pairs } = await runDrill({ ...plan, rounds: plan.rounds.slice(0, releaseRounds) }, options)
  expect(violations).toEqual([])
  expect(pairs).not.toEqual([])
}, 3_600_000)
