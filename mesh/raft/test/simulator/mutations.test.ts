import { expect, test } from 'bun:test'
import { mutations } from './mutations.ts'
import { firstPairSeed } from './pairs.ts'
import { simulate } from './simulation.ts'

const seeds = Array.from({ length: 3000 }, (_, index) => index + 1)

for (const mutation of mutations) {
  test(`noticed: ${mutation.name}`, () => {
    const isNoticed = (seed: number) => simulate(seed, mutation).failure !== undefined
    const { noticedBySeed = 1 } = mutation
    const offset = noticedBySeed >= firstPairSeed ? firstPairSeed : 0
    expect([noticedBySeed, ...seeds.map((seed) => seed + offset)].some(isNoticed)).toBe(true)
  }, 240_000)
}
