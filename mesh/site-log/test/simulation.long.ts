import { test } from 'bun:test'
import { simulate } from './simulation.ts'

const { SEED, SEEDS = 10_000 } = process.env

test('the log is linearizable and recovers, with many seeds', async () => {
  for (let seed = Number(SEED ?? 1); seed <= Number(SEED ?? SEEDS); seed++) await simulate(seed)
}, 7_200_000)
