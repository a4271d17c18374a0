import { expect, test } from 'bun:test'
import { StoreError } from '../../../mesh/store/store.ts'
import { readNewest } from './newest.ts'

test('a node that started without quorum does not date its data from 1970', async () => {
  const refresh = () => Promise.reject(new StoreError('NoQuorum', 'late'))
  const clock = { nowMs: () => 5000, monotonicMs: () => 0 }
  const ages: unknown[] = []
  for (const newestMs of [0, 4000])
    await readNewest({ refresh, clock, cache: { newestMs } } as never, (ageMs) => ages.push(ageMs))
  expect(ages).toEqual([undefined, 1000])
})
