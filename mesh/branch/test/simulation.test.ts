import { test } from 'bun:test'
import { simulate } from './simulation.ts'

test('acknowledged writes are merged exactly once, through crashes, splits, flaps and disk faults', async () => {
  for (let seed = 1; seed <= 60; seed++) await simulate(seed)
}, 120_000)
