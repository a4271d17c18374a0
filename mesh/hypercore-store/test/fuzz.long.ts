import { test } from 'bun:test'
import { fuzz } from './fuzz.ts'

const seeds = Array.from({ length: Number(process.env.SEEDS ?? 50) }, (_, index) => 1000 + index)

test.each(seeds)(
  'the store agrees with a plain map under random operations, seed %d',
  (seed) => fuzz(seed, 400),
  300_000,
)
