import { expect, test } from 'bun:test'
import { silentLogger } from '../logger/logger.ts'
import { askArbiter, type Claim, createRouterArbiter, grantAfter } from './arbiter.ts'
import { compareForks } from './fork.ts'
import { pairVoters } from './pair-voters.ts'

const pairing = { id: 7, arbiter: 'witness' }

test.each<[string, string, string, object | undefined, string]>([
  ['ab', 'b', '', { silentForMs: 59_999, grant: { pairing: 6 } }, 'ab'],
  ['ab', 'ba', '', { silentForMs: 60_000 }, 'b'],
  ['ab', 'ab', '', { grant: { pairing: 7 } }, 'a'],
  ['ab', 'ab', '', { name: 'other' }, 'a'],
  ['ab', 'b', 'a', {}, 'b'],
  ['ab', '', 'ab', {}, 'ab'],
  ['a', 'ab', '', {}, 'ab witness'],
  ['a', 'ba', '', {}, 'ab witness'],
  ['a', 'a', '', {}, 'a'],
  ['a', 'bc', '', {}, 'b'],
  ['a', 'ab', '', { silentForMs: 1 }, 'a'],
  ['a', 'ab', '', undefined, 'a'],
  ['abc', 'ab', '', {}, 'a'],
])('voters %j, ready %j, leaving %j, arbiter %j: %s', (voters, ready, leaving, arbiter, expected) => {
  const next = pairVoters({
    configuration: { voters: [...voters], outgoing: [], learners: [], ...(voters === 'ab' && { pairing }) },
    ready: [...ready],
    isLeaving: (id) => leaving.includes(id),
    arbiter: arbiter && { name: 'witness', silentForMs: 0, ...arbiter },
  })
  expect(`${next.voters.join('')} ${next.arbiter ?? ''}`.trim()).toBe(expected)
})

test.each([
  [6, 'a', false],
  [7, 'a', true],
  [7, 'b', false],
  [8, 'b', true],
])('after granting 7 to a, a witness grants %d to %s: %p', (pairing, to, agrees) => {
  expect(grantAfter(grantAfter(undefined, { pairing: 7, to: 'a' }), { pairing, to })).toEqual(
    agrees ? { pairing, to } : undefined,
  )
})

test('the router grants only to a server that has outlived its partner, and an absent arbiter grants nothing', async () => {
  const ask = (hasOutlived?: () => boolean, contactMs?: number) =>
    askArbiter(hasOutlived && createRouterArbiter(hasOutlived), { contactMs } as Claim, silentLogger)
  const answers = [ask(() => true, 0), ask(() => true), ask(() => false, 0), ask(), ask(() => expect.unreachable(), 0)]
  expect(await Promise.all(answers)).toEqual([true, false, false, false, false])
})

const fork = (by: string, wasLeader = false, pairing = 7) => ({ by, wasLeader, pairing })

test.each([
  [fork('b', true), fork('a'), true],
  [fork('a'), fork('b'), true],
  [fork('a', true), fork('b', true), true],
  [fork('a'), fork('a'), false],
  [fork('a'), fork('b', true, 8), false],
  [fork('a'), undefined, false],
])('both servers agree that %j overrules %j: %p', (one, other, wins) => {
  expect([compareForks(one, other), compareForks(other, one)]).toEqual(
    wins ? ['wins', 'loses'] : [undefined, undefined],
  )
})
