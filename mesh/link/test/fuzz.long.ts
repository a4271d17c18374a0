import { expect, test } from 'bun:test'
import { fuzzLink } from './fuzz.ts'

const seeds = Number(process.env.SEEDS ?? 500)

test(`${seeds} seeds of connections that come and go, and of ends that restart`, () => {
  const failures: string[] = []
  for (let seed = 1; seed <= seeds; seed++) {
    const { failure } = fuzzLink(seed)
    if (failure !== undefined) failures.push(`SEED=${seed}: ${failure}`)
  }
  expect(failures).toEqual([])
}, 3_600_000)
