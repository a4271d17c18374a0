import { expect, test } from 'bun:test'
import { testIf } from '../../../../../test/lab/conditional.ts'
import { runRandomHistory, type Tally } from '../test/random-history.ts'

// SKEIN_SEEDS=500 runs more histories, from SKEIN_SEED on.

const first = Number(process.env.SKEIN_SEED ?? 1)
const count = Number(process.env.SKEIN_SEEDS ?? 8)
const steps = 50
const tally: Tally = { written: 0, guarded: 0, forced: 0, forcedWithLoss: 0 }

test.each(Array.from({ length: count }, (_, at) => first + at))(
  'no undo or restore deletes data without --discard-data, seed %p',
  (seed) => runRandomHistory(seed, steps, tally),
  300_000,
)

testIf(count >= 8, 'needs 8 seeds')('the histories wrote reversals, and had some that would have deleted data', () => {
  if (process.env.SKEIN_SEEDS) console.log(tally)
  expect(tally.written).toBeGreaterThan(count)
  expect(tally.guarded).toBeGreaterThan(0)
})
