// Rotation: default
import { expect, spyOn, test } from 'bun:test'
import { failureOf } from '../../../test/lab/failure.ts'
import * as configuration from '../../raft/configuration.ts'
import { simulate } from './simulation.ts'

const { SEED, SEEDS = 3000 } = process.env

async function runSeeds(first: number, last: number) {
  for (let seed = first; seed <= last; seed++) await simulate(seed)
}

test(
  'the log is linearizable and recovers, with many seeds',
  () => runSeeds(Number(SEED ?? 1), Number(SEED ?? SEEDS)),
  7_200_000,
)

test.each([
  [12, Math.ceil(Number(SEEDS) / 100)],
  [50, Math.ceil(Number(SEEDS) / 2000)],
])(
  'the same with %d servers and %d seeds',
  async (size, count) => {
    for (let seed = 1; seed <= count; seed++) await simulate(seed, undefined, size)
  },
  7_200_000,
)

test('the simulation notices a takeover by a server that was giving up its vote', async () => {
  const spy = spyOn(configuration, 'claimablePairing').mockImplementation((current, id) =>
    configuration.isVoter(current, id) ? current.pairing : undefined,
  )
  const failure = await failureOf(runSeeds(1, 10_000)).finally(() => spy.mockRestore())
  expect(String(failure)).toMatch(/read \d+ after|incremented twice/)
}, 7_200_000)
