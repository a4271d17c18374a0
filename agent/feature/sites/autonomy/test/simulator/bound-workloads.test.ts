import { expect, test } from 'bun:test'
import { boundWorkloads } from './bound-workloads.ts'
import { simulate } from './simulation.ts'

const { SEED, SEEDS = 2 } = process.env

test.each(SEED ? [Number(SEED)] : [...Array(Number(SEEDS)).keys()])(
  'a StatefulSet and a CronJob outlast cuts and a dead server, seed %d',
  async (seed) => {
    expect((await simulate(seed, SEED ? console.log : undefined, boundWorkloads)).failure).toBeUndefined()
  },
  300_000,
)
