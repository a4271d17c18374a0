import { expect, test } from 'bun:test'
import { builtExecutable } from '../lab/lab.ts'
import { loadSteps } from './contracts.ts'
import { defaultRounds, type Plan, planOf, situationsOf } from './plan.ts'
import { resultsDirectory, runDrill } from './run.ts'

const seed = process.env.SKEIN_SEED ?? '41'
/** The numbers of the rounds to play, such as `1,4,5`. */
const numbers = process.env.SKEIN_ROUNDS?.split(',')
/** The topology on which to play the situations. */
const situations = process.env.SKEIN_SITUATIONS as Plan['topology'] | undefined

test(`the drill of seed ${seed} keeps all invariants`, async () => {
  const steps = await loadSteps()
  const plan = situations ? situationsOf(Number(seed), situations, steps) : planOf(Number(seed), steps)
  const chosen = numbers?.map((number) => {
    const round = plan.rounds[Number(number) - 1]
    if (!round) throw new Error(`SKEIN_ROUNDS must list numbers from 1 to ${plan.rounds.length}, but has '${number}'`)
    return round
  })
  const rounds = chosen ?? plan.rounds.slice(0, defaultRounds)
  const options = {
    executable: builtExecutable,
    directory: resultsDirectory(seed),
    minutes: Number.POSITIVE_INFINITY,
  }
  const { violations, pairs } = await runDrill({ ...plan, rounds }, options)
  expect(violations).toEqual([])
  if (!situations) expect(pairs).not.toEqual([])
}, 3_600_000)
