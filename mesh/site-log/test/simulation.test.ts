import { expect, spyOn, test } from 'bun:test'
import { failureOf } from '../../../test/lab/failure.ts'
import * as configuration from '../../raft/configuration.ts'
import { simulate } from './simulation.ts'
import type { ToySite } from './toy-site.ts'

async function runSeeds(count: number, mutate?: (site: ToySite) => void, first = 1) {
  for (let seed = first; seed < first + count; seed++) await simulate(seed, mutate)
}
const violation = /read \d+ after|incremented twice/

test('the log is linearizable and recovers under random faults', () => runSeeds(40), 120_000)

test('the simulation notices a witness that grants a pairing to both servers', async () => {
  const decide: ToySite['decide'] = (_last, wanted) => wanted
  expect(String(await failureOf(runSeeds(100, (site) => Object.assign(site, { decide }))))).toMatch(violation)
}, 120_000)

test('the simulation notices a takeover by a server that was giving up its vote', async () => {
  const spy = spyOn(configuration, 'claimablePairing').mockImplementation((current, id) =>
    configuration.isVoter(current, id) ? current.pairing : undefined,
  )
  const failure = await failureOf(runSeeds(1000, undefined, 240)).finally(() => spy.mockRestore())
  expect(String(failure)).toMatch(violation)
}, 120_000)
