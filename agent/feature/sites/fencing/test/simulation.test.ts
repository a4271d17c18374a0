import { afterEach, expect, mock, setDefaultTimeout, spyOn, test } from 'bun:test'
import { failureOf } from '../../../../../test/lab/failure.ts'
import { NeighbourWatch } from '../../failover/neighbour-watch.ts'
import * as lease from '../protocol/lease.ts'
import * as records from '../protocol/records.ts'
import { ModelSite } from './model-site.ts'
import { type Omission, simulate } from './simulation.ts'

// Bounded by steps, so a busy machine cannot fail these tests.
setDefaultTimeout(0)

afterEach(() => void mock.restore())

/** Each case starts at a seed that is known to fail, and searches on from there. The unchanged code must pass those seeds. */
async function expectTwoWriters(firstSeed: number, omits?: Omission) {
  let seed = firstSeed
  const run = async () => {
    for (; seed < firstSeed + 1000; seed++) await simulate(seed, omits, ModelSite)
  }
  const failure = String(await failureOf(run()))
  expect(failure).toContain('writes after it was replaced')
  mock.restore()
  for (const known of new Set([firstSeed, seed])) await simulate(known, undefined, ModelSite)
}

test('a replaced pod never writes, the site recovers, and stopping the agents freezes nothing', async () => {
  let takeovers = 0
  for (let seed = 1; seed <= 20; seed++) takeovers += await simulate(seed)
  expect(takeovers).toBeGreaterThan(5)
})

test.each<[Omission, number]>([
  ['precondition', 86],
  ['withdrawal', 51],
  ['replies only', 63],
  ['barrier', 6],
  ['early time', 94],
  ['clock rate', 23],
])('the simulation notices the lack of a safeguard: %s', (omits, seed) => expectTwoWriters(seed, omits))

const { silenceOf } = NeighbourWatch.prototype
test.each<[string, number, () => unknown]>([
  ['a replaced pod is thawed', 4, () => spyOn(records, 'isReplaced').mockReturnValue(false)],
  ['one report fences one of three servers', 91, () => spyOn(lease, 'reportsNeeded').mockReturnValue(1)],
  [
    'an ARP reply revives an expired lease',
    43,
    () =>
      spyOn(lease, 'withAnswer').mockImplementation((old, host, atMs) => ({
        ...old,
        answeredMs: { ...old.answeredMs, [host]: atMs },
      })),
  ],
  [
    'a stalled agent takes its own pause for silence',
    35,
    () =>
      spyOn(NeighbourWatch.prototype, 'silenceOf').mockImplementation(function (this: NeighbourWatch, name) {
        const silence = silenceOf.call(this, name)
        return silence && { ...silence, toMs: Infinity }
      }),
  ],
])('the simulation notices if %s', (_, seed, mutate) => {
  mutate()
  return expectTwoWriters(seed)
})
