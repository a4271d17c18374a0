import { test } from 'bun:test'
import { electsNobody, fencesOldLeader, survivesFaults } from './consensus-scenarios.ts'

const minutes = Number(process.env.MINUTES ?? 2)
const limitMs = (minutes + 8) * 60_000

test(
  `${minutes} minutes of faults on three voters and a learner`,
  async () => {
    const seed = Number(process.env.SEED ?? Math.floor(Math.random() * 1e6))
    await survivesFaults('agents', minutes * 60_000, seed, 1)
  },
  limitMs,
)

test('a leader that stood still for 10 s', () => fencesOldLeader(10_000), 60_000)

test(`a slow disk and busy cores for ${minutes * 15} s`, () => electsNobody('agents', minutes * 15_000), limitMs)
