import { expect, setDefaultTimeout, test } from 'bun:test'
import { failureOf } from '../../../test/lab/failure.ts'
import { simulate } from './simulation.ts'
import type { ToySite } from './toy-site.ts'

// Bounded by steps, so a busy machine cannot fail these tests.
setDefaultTimeout(0)

async function runSeeds(count: number, mutate?: (site: ToySite) => void) {
  for (let seed = 1; seed <= count; seed++) await simulate(seed, mutate)
}
const violation = /read \d+ after|incremented twice/

test('the log is linearizable and recovers under random faults', () => runSeeds(40))

test('the same with twelve servers', () => simulate(1, undefined, 12))

test('the simulation notices a witness that grants a pairing to both servers', async () => {
  const decide: ToySite['decide'] = (_last, wanted) => wanted
  const failure = String(await failureOf(runSeeds(100, (site) => Object.assign(site, { decide }))))
  expect(failure).toMatch(violation)
  // The unchanged code must pass the same seed.
  await simulate(Number(/seed (\d+)/.exec(failure)![1]))
})
