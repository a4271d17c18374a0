import { expect, setDefaultTimeout, test } from 'bun:test'
import { mutations } from './mutations.ts'
import { firstPairSeed } from './pairs.ts'
import { simulate } from './simulation.ts'

// Bounded by steps, so a busy machine cannot fail these tests.
setDefaultTimeout(0)

const seeds = Array.from({ length: 3000 }, (_, index) => index + 1)

for (const mutation of mutations) {
  test(`noticed: ${mutation.name}`, () => {
    const isNoticed = (seed: number) => simulate(seed, mutation).failure !== undefined
    const { noticedBySeed = 1 } = mutation
    const offset = noticedBySeed >= firstPairSeed ? firstPairSeed : 0
    const found = [noticedBySeed, ...seeds.map((seed) => seed + offset)].find(isNoticed)
    expect(found).toBeDefined()
    for (const seed of new Set([noticedBySeed, found!]))
      expect(simulate(seed, undefined, mutation.timing).failure, `seed ${seed} on the unchanged code`).toBeUndefined()
  })
}
