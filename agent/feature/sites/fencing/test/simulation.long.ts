import { test } from 'bun:test'
import { simulate } from './simulation.ts'

const { SEED, SEEDS = 10_000 } = process.env

test('a replaced pod never writes, with many seeds', async () => {
  for (let seed = Number(SEED ?? 1); seed <= Number(SEED ?? SEEDS); seed++) await simulate(seed)
}, 7_200_000)
