import { expect, setDefaultTimeout, test } from 'bun:test'
import { boundWorkloads } from './bound-workloads.ts'
import { simulate } from './simulation.ts'

// Bounded by steps, so a busy machine cannot fail these tests.
setDefaultTimeout(0)

const { SEED, SEEDS = 2 } = process.env
/** These sites keep their quorum if a server dies during a cut. */
const shapes = {
  mode: [undefined],
  kind: ['StatefulSet'],
  thirdVote: ['witness', 'router', 'third server', 'none'],
  hasClockErrors: [false],
} as const

test.each(SEED ? [Number(SEED)] : [...Array(Number(SEEDS)).keys()])(
  'a StatefulSet and a CronJob outlast cuts and a dead server, seed %d',
  async (seed) => {
    expect(
      (await simulate(seed, { shapes, run: boundWorkloads }, SEED ? console.log : undefined)).failure,
    ).toBeUndefined()
  },
)
