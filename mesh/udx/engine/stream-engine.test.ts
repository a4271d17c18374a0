import { expect, setDefaultTimeout, test } from 'bun:test'
import { fuzzStream } from './test/fuzz.ts'

// Bounded by steps, so a busy machine cannot fail these tests.
setDefaultTimeout(0)

const seeds = Number(process.env.SEEDS ?? 40)
const first = Number(process.env.SEED ?? 1)

test(`${seeds} seeds of a bad path: both directions arrive whole, both ends close`, () => {
  const failures: string[] = []
  for (let seed = first; seed < first + seeds; seed++) {
    const { failure, path } = fuzzStream(seed)
    if (failure !== undefined) failures.push(`SEED=${seed} SEEDS=1: ${failure} ${JSON.stringify(path)}`)
  }
  expect(failures).toEqual([])
})
