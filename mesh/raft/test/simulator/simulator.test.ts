import { expect, setDefaultTimeout, test } from 'bun:test'
import { firstPairSeed } from './pairs.ts'
import { keptSeeds, runSeeds, seedsToRun } from './run-seeds.ts'
import { Simulation, simulate } from './simulation.ts'
import { timings } from './timing.ts'

// Bounded by steps, so a busy machine cannot fail these tests.
setDefaultTimeout(0)

test.each([...timings])(
  '%s timing: no seed breaks a safety property, loses an answered write, reads an old value or stays without a leader',
  (timing) => {
    const { failures, seen, undecided } = runSeeds(
      [...keptSeeds(), ...seedsToRun(120), ...seedsToRun(25, firstPairSeed)],
      timing,
    )
    expect(failures.map(({ seed, failure }) => `${seed}: ${failure}`)).toEqual([])
    expect(undecided).toBe(0)
    if (process.env.SEED !== undefined) return
    for (const [what, count] of Object.entries(seen)) expect(`${what} ${count > 25}`).toBe(`${what} true`)
  },
)

test('a seed gives the same run each time', () => {
  const [first, second] = [new Simulation(11), new Simulation(11)]
  first.run()
  second.run()
  expect(second.history).toEqual(first.history)
  expect(simulate(11)).toEqual(simulate(11))
})
