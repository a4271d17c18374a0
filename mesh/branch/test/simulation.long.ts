// Rotation: default
import { expect, test } from 'bun:test'
import { simulate } from './simulation.ts'

const first = Number(process.env.SEED ?? 1)
const count = Number(process.env.SEEDS ?? (process.env.SEED ? 1 : 3000))

test(`the branch holds its invariants over ${count} seeds`, async () => {
  const failures: string[] = []
  for (let seed = first; seed < first + count && failures.length < 5; seed++) {
    await simulate(seed).catch((error: Error) => failures.push(error.message))
  }
  expect(failures).toEqual([])
}, 3_600_000)
