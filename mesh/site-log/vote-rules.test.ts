/** The decisions of VoteController for given states of Raft. vote-controller.test.ts has whole sites. */
import { expect, mock, test } from 'bun:test'
import { setImmediate } from 'node:timers/promises'
import type { Claim } from '../pair/arbiter.ts'
import { VoteController } from './vote-controller.ts'

const ids = (names: string) => [...names].map((name) => `${name}/1`)
const leading = { role: 'leader', leader: 'a/1' }
const following = { role: 'follower', leader: 'b/1' }
const lost = { role: 'follower', leader: null }
const written = (index: number) => ({ stable: index, last: { index } })

/** The server `a`. Two voters are a pair. */
function scene({ name = 'witness', members = 'ab', voters = 'ab', holder = '' } = {}) {
  const [core, fork] = [{ reachable: mock(), pulse: mock(), takeOver: mock(), proposeConfiguration: mock() }, mock()]
  const claim = mock(async (_: Claim) => false)
  const status = { ...lost, ...written(9), commit: 9, progress: ids(members).map((id) => ({ id, match: 9 })) }
  const set = (changes: object, now = voters) => {
    const pairing = now.length === 2 ? { id: 7, arbiter: name } : undefined
    const learners = ids(members).filter((id) => !ids(now).includes(id))
    Object.assign(status, changes, { configuration: { voters: ids(now), outgoing: [], learners, pairing } })
  }
  set({})
  let nowMs = 1e6
  const options = {
    self: 'a',
    members: () => [...members, 'unheard'],
    arbiter: () => ({ name, silentForMs: 0, claim }),
    weightOf: (node: string) => Number(node === holder),
    clock: { monotonicMs: () => nowMs },
    log: { info() {}, warn() {} },
  }
  const replica = { raft: { status }, input: (call: (raft: object) => void) => call(core) }
  const votes = new VoteController(options as never, replica as never, 'a/1', fork)
  const hear = (names: string, more = {}) => ids(names).map((from) => votes.heard({ from, raft: {}, ...more } as never))
  /** Returns the number of claims so far. */
  const check = async (afterMs = 0, isLeaving = false) => {
    nowMs += afterMs
    await setImmediate(votes.check(isLeaving))
    return claim.mock.calls.length
  }
  return { core, fork, claim, set, hear, check }
}

test.each<[string, number, string, object]>([
  ['without a leader', 2000, '', lost],
  ['without a leader and volumes', 4000, 'b', lost],
  ['that leads but commits nothing', 2000, '', { ...leading, ...written(10) }],
])('a server %s claims after %d ms, one claim at a time', async (_, waitMs, holder, status) => {
  const { set, check, claim, core } = scene({ holder })
  set(status)
  expect([await check(), await check(waitMs - 1), await check(1), await check(1, true)]).toEqual([0, 0, 1, 1])
  claim.mockReturnValue(new Promise(() => {}))
  expect([await check(), await check(), core.takeOver.mock.calls]).toEqual([2, 2, []])
})

test.each<[string, (index: number) => object]>([
  ['leads', () => leading],
  ['leads with a backlog', (index) => ({ ...leading, ...written(index), commit: index - 2 })],
  ['follows', () => ({ ...following, commit: 8 })],
  ['only suspects its leader', () => ({ ...following, role: 'pre-candidate' })],
  ['has a hanging disk', () => ({ stable: 8 })],
])('a server that %s claims nothing', async (_, statusAt) => {
  const { set, check } = scene()
  for (let index = 10; index < 16; index++) {
    set(statusAt(index))
    expect(await check(1000)).toBe(0)
  }
})

test.each<[string, object, object, number | undefined, string | undefined]>([
  ['witness', leading, {}, 1e6, undefined],
  ['router', leading, {}, 1e6, 'leader'],
  ['router', following, {}, 1e6, 'follower'],
  ['router', lost, {}, undefined, 'follower'],
  ['router', leading, { raft: undefined }, undefined, 'follower'],
  ['router', leading, { from: 'b/2' }, undefined, 'follower'],
])('a grant of the %s, after %j and the message %j', async (name, before, message, contactMs, cause) => {
  const { set, hear, check, claim, core, fork } = scene({ name })
  claim.mockResolvedValue(true)
  set(before)
  hear('b', message)
  set(lost)
  await check(2000)
  set(leading, 'a')
  await check()
  const pairing = { id: 7, arbiter: name }
  expect(claim.mock.calls).toEqual([[{ pairing, claimant: 'a/1', partner: 'b/1', contactMs }]])
  expect([fork.mock.calls, core.takeOver.mock.calls]).toEqual(cause ? [[[cause]], []] : [[], [[pairing]]])
})

test('the leader uses up a pairing once it has ended', async () => {
  const { set, check } = scene()
  const counts = [await check()]
  for (const status of [
    following,
    { ...leading, isChangingConfiguration: true },
    { isChangingConfiguration: false },
    {},
  ]) {
    set(status, 'a')
    counts.push(await check())
  }
  expect(counts).toEqual([0, 0, 0, 1, 1])
})

test.each<[string, string, string, number, object, string]>([
  ['a', 'ab', 'b', 1500, { commit: 25 }, 'ab'],
  ['a', 'ab', 'b', 0, { commit: 26 }, ''],
  ['a', 'ab', 'b', 0, { progress: [{ id: 'a/1', match: 9 }] }, ''],
  ['a', 'ab', 'b', 1501, {}, 'roll call'],
  ['a', 'ab', 'b', 5000, {}, 'roll call'],
  ['a', 'ab', 'b', 5001, {}, ''],
  ['ab', 'abc', 'bc', 1501, {}, 'roll call'],
  ['abc', 'abcd', 'bd', 0, {}, ''],
])('voters %s of %s, %s heard %d ms ago, %j: %j', async (voters, members, heard, agoMs, status, expected) => {
  const { set, hear, check, core } = scene({ voters, members })
  set({ ...leading, ...status })
  hear(heard + heard)
  await check(agoMs)
  expect(core.reachable.mock.calls.flat()).toEqual(ids(heard))
  const calls = [...core.pulse.mock.calls, ...core.proposeConfiguration.mock.calls.map(([target]) => target.voters)]
  expect(calls).toEqual(expected === 'roll call' ? [[false]] : expected ? [ids(expected)] : [])
})

test.each<[string, string, string, object, boolean, string]>([
  ['ab', 'abc', 'c', {}, false, 'abc'],
  ['a', 'abc', 'c', {}, false, ''],
  ['ab', 'ab', '', {}, true, ''],
  ['ab', 'ab', 'b', {}, true, 'b'],
  ['ab', 'ab', 'b', { isLeaving: true }, false, 'a'],
  ['ab', 'abc', 'c', { from: 'c/2' }, false, 'ab'],
])(
  'voters %s of %s, only %j just heard with %j, leaving: %p; new voters: %j',
  async (voters, members, heard, message, isLeaving, expected) => {
    const { set, hear, check, core } = scene({ voters, members })
    set(leading)
    hear('b')
    await check(2000)
    hear(heard, message)
    await check(0, isLeaving)
    expect(core.proposeConfiguration.mock.lastCall?.[0].voters ?? []).toEqual(ids(expected))
  },
)
