import { expect, setDefaultTimeout, test } from 'bun:test'
import { join } from 'node:path'
import { root } from '../../../../../../test/checks/source-files.ts'
import { mutations } from './mutations.ts'
import { scenarios, simulate } from './simulation.ts'

// Bounded by steps, so a busy machine cannot fail these tests.
setDefaultTimeout(0)

/** The halves of a split site merge a forbidden change and its pods separately. */
const splitAfterForbiddenChange = 167
/** Main binds pods to the site just before its verdict, and the nodes of the site return one by one. */
const returnWithUnstartedPods = 2841
const knownSeeds = [splitAfterForbiddenChange, returnWithUnstartedPods, ...mutations.map(({ seed }) => seed)]

test.each([...new Set([...scenarios.keys(), ...knownSeeds])])('seed %d keeps the invariants', async (seed) => {
  expect((await simulate(seed)).failure).toBeUndefined()
})

test('a seed gives the same history again', async () => {
  const traces: string[][] = [[], []]
  for (const trace of traces) await simulate(11, (line) => trace.push(line))
  expect(traces[1]).toEqual(traces[0]!)
})

test.each(mutations)('the source still has the text to mutate so that $name', async ({ file, from }) => {
  expect((await Bun.file(join(root, file)).text()).split(from).length - 1).toBe(1)
})
