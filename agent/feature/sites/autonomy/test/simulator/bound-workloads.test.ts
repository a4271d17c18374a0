import { expect, setDefaultTimeout, test } from 'bun:test'
import { boundWorkloads } from './bound-workloads.ts'
import { simulate } from './simulation.ts'

// Bounded by steps, so a busy machine cannot fail these tests.
setDefaultTimeout(0)

const { SEED, SEEDS = 2 } = process.env

test.each(SEED ? [Number(SEED)] : [...Array(Number(SEEDS)).keys()])(
  'a StatefulSet and a CronJob outlast cuts and a dead server, seed %d',
  async (seed) => {
    expect((await simulate(seed, SEED ? console.log : undefined, boundWorkloads)).failure).toBeUndefined()
  },
)
