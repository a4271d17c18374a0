/** The decisions for given states of the log. pair.test.ts has real logs and links. */
import { expect, mock, test } from 'bun:test'
import { setImmediate } from 'node:timers/promises'
import type { Claim } from '../pair/arbiter.ts'
import type { PairNotice } from './pair-channel.ts'
import { PairController } from './pair-controller.ts'

/** The server `a`, just started, and paired with `b`. */
function scene(name = 'witness') {
  const pairing = { id: 7, arbiter: name }
  const configuration = { voters: ['a', 'b'], outgoing: [], learners: [], pairing }
  const status = { configuration, role: 'follower', leader: null, commit: 9, stable: 9, last: { index: 9 } }
  const set = (changes: object, more?: object) =>
    Object.assign(status, changes, { configuration: { ...configuration, ...more } })
  const takeOver = mock((_: unknown, fork?: object) => Boolean(set(leading, { ...alone, fork })))
  const log = { status, takeOver, isStopped: false }
  const sources = { log: (): unknown => log, hasNoLog: () => false, heardMs: (): unknown => 5, changed: mock() }
  sources.changed.mockImplementation(() => expect(sources.changed.mock.calls.length, 'polls').toBeLessThan(10))
  const [serve, sent] = [mock(), [] as PairNotice[]]
  const claim = mock(async (_: Claim) => false)
  const arbiterNamed = (name = 'unnamed') => ({ name, silentForMs: 0, claim })
  const pair = new PairController(
    { links: { self: 'a', serve }, logger: { warn() {} }, arbiterNamed } as never,
    sources as never,
  )
  const channel = serve.mock.calls[0]![0].opened({
    peer: 'b',
    send: (bytes: Buffer) => sent.push(JSON.parse(`${bytes}`)),
  })
  const hear = (notice: PairNotice) => channel.received(Buffer.from(JSON.stringify(notice)))
  /** Returns the number of claims so far. */
  const check = async (times = 1) => {
    for (let count = 0; count < times; count++) await setImmediate(pair.check())
    return claim.mock.calls.length
  }
  return { pair, pairing, log, sources, sent, claim, set, hear, check }
}
type Scene = ReturnType<typeof scene>
const leading = { role: 'leader', leader: 'a' }
const following = { role: 'follower', leader: 'b' }
const lost = { role: 'follower', leader: null }
const alone = { voters: ['a'], learners: ['b'], pairing: undefined }
const written = (index: number) => ({ stable: index, last: { index } })
const fork = (by: string, wasLeader: boolean, pairing = 7) => ({ by, wasLeader, pairing })

test.each<[string, number, object, object]>([
  ['a former leader', 2, leading, lost],
  ['a former follower', 3, following, lost],
  ['a follower that suspects its leader', 3, following, { role: 'pre-candidate' }],
  ['a leader that commits nothing', 5, { ...leading, ...written(10) }, {}],
  ['a server that has just started', 14, lost, {}],
])('%s claims after %d more checks, and repeats the claim', async (_, checks, before, after) => {
  const { set, check, claim, pairing } = scene()
  set(before)
  await check()
  set(after)
  expect([await check(checks - 1), await check(), await check()]).toEqual([0, 1, 2])
  expect(claim).toHaveBeenCalledWith({
    pairing,
    claimant: 'a',
    partner: 'b',
    contactMs: before === lost ? undefined : 5,
  })
})

test.each<[string, (node: Scene) => unknown]>([
  ['leads', ({ set }) => set(leading)],
  ['follows', ({ set }) => set({ ...following, commit: 8 })],
  ['has a hanging disk', ({ set }) => set({ stable: 8 })],
  ['is leaving', ({ pair }) => pair.leave()],
  ['has stopped its log', ({ log }) => Object.assign(log, { isStopped: true })],
])('a server that %s claims nothing', async (_, prepare) => {
  const node = scene()
  await prepare(node)
  expect(await node.check(20)).toBe(0)
})

test.each<[boolean, number, object]>([
  [true, 2, following],
  [false, 4, leading],
  [true, 14, lost],
])('preferred by the site log: %p; it claims after %d more checks', async (isPreferred, checks, before) => {
  const { pair, set, check } = scene()
  pair.setSitePair({ partner: 'b', isPreferred, keepsPairing: false })
  set(before)
  await check()
  set(lost)
  expect([await check(checks - 1), await check()]).toEqual([0, 1])
})

test.each([
  ['witness', 'b', true],
  ['witness', 'c', false],
  ['router', 'b', false],
])('with the %s, a site log that keeps its pairing with %s keeps this one: %p', async (name, partner, isKept) => {
  const { pair, check, sent } = scene(name)
  pair.setSitePair({ partner, isPreferred: true, keepsPairing: true })
  const claims = await check(15)
  await pair.leave()
  expect([claims, sent.length]).toEqual(isKept ? [0, 0] : [1, 1])
})

test('a busy leader claims nothing while its commits advance', async () => {
  const { set, check } = scene()
  for (let index = 10; index < 20; index++) {
    set({ ...leading, ...written(index), commit: index - 2 })
    expect(await check()).toBe(0)
  }
})

test('the wait starts again with each pairing, needs a contact to be short, and one claim runs at a time', async () => {
  const { set, check, claim, sources } = scene()
  claim.mockReturnValue(new Promise(() => {}))
  sources.heardMs = () => undefined
  for (const [status, more] of [[following], [lost], [lost, alone], [lost]]) {
    set(status!, more)
    expect(await check(14)).toBe(0)
  }
  expect(await check(5)).toBe(1)
})

test.each<[string, boolean, object, PairNotice, boolean | object]>([
  ['witness', true, leading, {}, true],
  ['witness', false, leading, { hasNoLog: true }, false],
  ['router', true, leading, { fork: fork('b', true, 6) }, fork('a', true)],
  ['router', true, leading, { fork: fork('b', true) }, false],
  ['router', false, leading, {}, false],
  ['router', false, following, { hasNoLog: true }, fork('a', false)],
  ['router', false, lost, { hasNoLog: true }, false],
])('the %s grants: %p, after %j and the notice %j; takeover: %j', async (name, isGranted, before, notice, expected) => {
  const { set, check, claim, hear, log, sent } = scene(name)
  claim.mockResolvedValue(isGranted)
  set(before)
  hear(notice)
  for (let count = 0; count < 20 && (await check()) === 0; count++) set(lost)
  expect<unknown>(log.takeOver.mock.calls.length > 0 && (sent[0]?.fork ?? true)).toEqual(expected)
  expect(await check()).toBe(expected ? 1 : 2)
})

test('the leader uses up a pairing once it has ended without a takeover', async () => {
  const { set, check, claim, log } = scene()
  claim.mockResolvedValue(true)
  log.takeOver.mockReturnValue(false)
  await check(15)
  claim.mockReturnValue(new Promise(() => {}))
  const counts = []
  for (const status of [following, { ...leading, isChangingConfiguration: true }, { isChangingConfiguration: false }]) {
    set(status, alone)
    counts.push(await check(2))
  }
  expect(counts).toEqual([1, 1, 2])
})

test.each<[object | undefined, string, number, boolean]>([
  [undefined, '', 0, false],
  [fork('a', true), '', 1, false],
  [fork('a', false), '', 1, true],
  [fork('a', false), 'c', 1, false],
])('own fork %j and learners %j: %d refusals, overruled: %p', (own, learners, refusals, isOverruled) => {
  const { pair, set, hear, sources } = scene()
  set({}, { fork: own, learners: [...learners] })
  hear({})
  expect(pair.divergence('b')).toBeUndefined()
  hear({ fork: fork('b', true) })
  expect([pair.refusals.length, Bun.peek.status(pair.overruled) !== 'pending']).toEqual([refusals, isOverruled])
  expect(sources.changed).toHaveBeenCalled()
})

test.each([
  ['witness', 'witness'],
  ['router', undefined],
])('with a third member, the arbiter %s becomes %p', (name, later) => {
  const { pair, set } = scene(name)
  expect(pair.arbiter(2)?.name).toBe(name)
  pair.setArbiter(pair.named('wanted'))
  expect([pair.arbiter(2)?.name, pair.arbiter(3)?.name]).toEqual(['wanted', later])
  set({}, alone)
  expect(pair.arbiter(3)).toBeUndefined()
})

test('a server without a log says so, and gets no vote', async () => {
  const { pair, sources, sent, check, hear } = scene()
  Object.assign(sources, { log() {}, hasNoLog: () => true })
  await pair.leave()
  expect([await check(), pair.arbiter(2), sent]).toEqual([0, undefined, [{ hasNoLog: true }]])
  hear(sent[0]!)
  expect([pair.isLeaving('a'), pair.isLeaving('b')]).toEqual([false, true])
})

test.each<[string, (node: Scene) => unknown]>([
  ['the partner has the vote', ({ set }) => set(following, { voters: ['b'] })],
  ['the leader is lost', ({ set }) => set(lost)],
  ['the partner leaves too', ({ hear }) => hear({ isLeaving: true })],
  ['its log stops', ({ log }) => Object.assign(log, { isStopped: true })],
])('a stopping server waits until %s', async (_, end) => {
  const node = scene()
  node.set(following)
  node.pair.setArbiter(undefined)
  const leaving = node.pair.leave()
  expect(node.sources.changed).toHaveBeenCalled()
  node.set(leading, { voters: ['b'] })
  node.sources.changed.mockImplementationOnce(() => setImmediate().then(() => end(node)))
  await leaving
  expect(node.sources.changed.mock.calls.length).toBeGreaterThan(1)
  expect(node.sent).toEqual([{ isLeaving: true }])
})

test('without a pairing, a stop is announced only if a pairing could begin', async () => {
  const { pair, set, sent } = scene()
  set({}, alone)
  await pair.leave()
  expect(sent).toEqual([])
  pair.setArbiter(pair.named('witness'))
  await pair.leave()
  expect(sent).toEqual([{ isLeaving: true }])
})
