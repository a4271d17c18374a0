import { expect, test } from 'bun:test'
import { firstPairSeed } from './pairs.ts'
import { runSeeds, seedsToRun } from './run-seeds.ts'
import { timings } from './timing.ts'

test.each(timings.flatMap((timing) => [1, firstPairSeed].map((first) => [timing, first] as const)))(
  '10,000 seeds with %s timing, from %d',
  (timing, first) => {
    const { failures, undecided } = runSeeds(seedsToRun(10_000, first), timing)
    expect(failures.map(({ seed, failure }) => `${seed}: ${failure}`)).toEqual([])
    expect(undecided).toBe(0)
  },
  3_600_000,
)
