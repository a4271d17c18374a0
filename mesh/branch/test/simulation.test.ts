import { setDefaultTimeout, test } from 'bun:test'
import { simulate } from './simulation.ts'

// Bounded by steps, so a busy machine cannot fail these tests.
setDefaultTimeout(0)

test('acknowledged writes are merged exactly once, through crashes, splits, flaps and disk faults', async () => {
  for (let seed = 1; seed <= 60; seed++) await simulate(seed)
})
