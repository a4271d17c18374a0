import { expect, mock, test } from 'bun:test'
import { MemorySiteLogs } from '../../../../framework/test/memory-site-logs.ts'
import { logWith, pod } from '../test/log-with.ts'
import { confirm, type GuardedServer, needsConfirmation, type Order } from './confirmation.ts'
import type { GuardedPod } from './records.ts'

const fenced = { 'fences/a': { isComplete: true } }
const recorded = { 'pods/shop/db-0': { uid: 'first', node: 'a' } }

const volume = (primary: string, returnedAfter?: number) => ({ 'volumes/data': { status: { primary }, returnedAfter } })
const job = { ...pod, isOrdinal: false, isExclusiveJob: true, volumes: [] }
const ofJob = { order: { pods: [job], confirmedMs: 0 } }

test.each<[string, object, Partial<GuardedServer>, string[]]>([
  ['nothing was taken over', { ...fenced, ...recorded, ...volume('a') }, {}, []],
  ['it has no records yet', {}, {}, []],
  ['its volume has moved', { ...recorded, ...volume('b') }, {}, ['kill']],
  ['its ordinal was given up during the fence', { ...fenced, ...volume('a') }, {}, ['ban', 'kill']],
  ['its namespace was unbound during the fence', { ...fenced, ...recorded, ...volume('b', 1) }, {}, ['ban', 'kill']],
  ['its namespace was unbound without a fence', volume('a', 1), {}, []],
  ['its server was removed, and has joined again', {}, { frozen: [pod] }, ['ban', 'kill']],
  ['its Job was given up', fenced, ofJob, ['ban', 'kill']],
  ['its Job was not given up', { ...fenced, ...recorded }, ofJob, []],
])('whether a pod is killed before its lease is renewed: %s', async (_, records, state, expected) => {
  const logs = new MemorySiteLogs('shop', 'b')
  const client = logs.of('shop')!
  await client.commit(Object.entries(records).map(([key, value]) => ({ key, value, version: 0 })))
  const calls: string[] = []
  const server: GuardedServer = {
    name: 'a',
    order: { pods: [pod], confirmedMs: 0 },
    uptimeMs: () => 1,
    pods: () => [pod],
    hosts: () => ({ b: '192.168.7.3' }),
    kill: () => calls.push('kill'),
    instruct: ({ hosts }) => calls.push(hosts ? 'with hosts' : 'without hosts'),
    exempt: () => calls.push('exempt'),
    ban: () => calls.push('ban'),
    frozen: [],
    grants: () => ({}),
    ...state,
  }
  await confirm(server, { own: logs.own, client })
  expect(calls).toEqual([...expected, 'without hosts', 'with hosts'])
  expect(logs.records.get('fences/a')).toBeUndefined()
})

const hosts = { b: '192.168.7.3' }

/** The server `a`, which has made its promise and runs one pod. */
function scene(records: object = {}, state: Partial<GuardedServer> = {}, voters = 'ab') {
  const log = logWith({ 'guards/a': { hosts }, ...recorded, ...volume('a'), ...records }, voters)
  const orders: Order[] = []
  const server: GuardedServer = {
    name: 'a',
    order: { pods: [pod], confirmedMs: 0, hosts },
    frozen: [],
    uptimeMs: () => 1,
    pods: () => [pod],
    hosts: () => hosts,
    instruct: (order) => orders.push(order),
    kill: mock(),
    ban: mock(),
    exempt: mock(),
    grants: () => ({}),
    ...state,
  }
  const duringBarrier = (act: () => unknown) => Object.assign(log.own, { barrier: () => Promise.resolve().then(act) })
  const beforeCommit = (others: object) => {
    const { commit } = log.client
    log.client.commit = (changes) => Promise.resolve(log.put(others)).then(() => commit(changes))
  }
  return { log, server, orders, duringBarrier, beforeCommit, run: () => confirm(server, log).catch(({ code }) => code) }
}

test('a lease counts from before the barrier, and the records from after it', async () => {
  const { log, server, orders, duringBarrier, run } = scene()
  duringBarrier(() => {
    server.uptimeMs = () => 60_000
    log.put(volume('b'))
  })
  await run()
  expect(orders).toEqual([{ pods: [], confirmedMs: 1, hosts }])
})

test.each([volume('b'), fenced])('a fence stays if %j is written just before it is lifted', async (others) => {
  const { server, orders, beforeCommit, run } = scene(fenced)
  beforeCommit(others)
  expect([await run(), orders]).toEqual(['PreconditionFailed', []])
  expect(server.kill).not.toHaveBeenCalled()
})

test('a replaced pod is killed before its fence is lifted', async () => {
  const { server, beforeCommit, run } = scene({ ...fenced, ...volume('b') })
  beforeCommit(fenced)
  await run()
  expect(server.kill).toHaveBeenCalledWith(pod)
})

test('new hosts do not count if a fence by the old hosts has begun', async () => {
  const { orders, beforeCommit, run } = scene({}, { hosts: () => ({}) })
  beforeCommit(fenced)
  expect([await run(), orders]).toEqual(['PreconditionFailed', [{ pods: [pod], confirmedMs: 1 }]])
})

test.each<[string, Partial<GuardedServer>, boolean]>([
  ['a boot', { order: undefined, hosts: () => undefined }, false],
  ['a write with an unknown outcome', { order: { pods: [], confirmedMs: 0 } }, true],
])('whether the promise is written again after %s', async (_, state, isWritten) => {
  const { log, orders, run } = scene({}, state)
  await run()
  expect([log.own.records.get('guards/a')!.version !== 100, orders.at(-1)!.hosts]).toEqual([isWritten, hosts])
})

test('a frozen pod without records survives a fence that was not completed', async () => {
  const { server, run } = scene({ 'fences/a': { isComplete: false }, 'volumes/data': null }, { frozen: [pod] })
  await run()
  expect(server.kill).not.toHaveBeenCalled()
})

test.each([
  ['a', 'a', {}, 1],
  ['ab', 'a', {}, 0],
  ['a', 'ab', {}, 0],
  ['a', 'a', fenced, 0],
])(
  'the voters %s before the barrier and %s after it, and then %j: %d exemptions',
  async (before, after, later, count) => {
    const { log, server, duringBarrier, run } = scene({}, {}, before)
    duringBarrier(() => Object.assign(log.own.status, { voters: [...after] }))
    server.instruct = () => log.put(later)
    await run()
    expect(server.exempt).toHaveBeenCalledTimes(count)
  },
)

test.each<[string, object, Partial<GuardedServer>, boolean]>([
  ['no pods', {}, {}, false],
  ['unknown hosts', {}, { hosts: () => undefined }, false],
  ['other hosts', {}, { hosts: () => ({}) }, true],
  ['a new pod', {}, { pods: () => [pod] }, true],
  ['a pod that has ended', {}, ofJob, true],
  ['a fence', fenced, {}, true],
])('whether a server with %s needs a confirmation', (_, records, state, isNeeded) => {
  const { server, log } = scene(records, { order: undefined, pods: () => [], ...state })
  expect(needsConfirmation(server, log)).toBe(isNeeded)
})

type Facts = ReturnType<GuardedServer['grants']>
const [withArp, withGrants] = [undefined, true as const].map((usesGrants) => ({
  pods: [],
  confirmedMs: 0,
  hosts,
  usesGrants,
}))

test.each<[string, Order | undefined, Facts, number | undefined, (true | undefined)[], number | undefined]>([
  ['a peer does not grant', withArp, {}, undefined, [undefined], undefined],
  ['all peers grant', withArp, { isPathProven: true, waitMs: 1 }, undefined, [true], undefined],
  ['the guard has reported its wait', withGrants, { waitMs: 25_000 }, undefined, [true, true], 25_000],
  ['the guard reports no wait', withGrants, {}, 25_000, [true], 25_000],
  ['the server has booted', undefined, {}, 25_000, [true], 25_000],
])('the orders and the published wait when %s', async (_, order, facts, before, usesGrants, after) => {
  const state = { order, pods: () => [], grants: () => facts }
  const { log, server, orders, run } = scene({ 'guards/a': { hosts, waitMs: before } }, state)
  expect(needsConfirmation(server, log)).toBe(before !== after || order?.usesGrants !== usesGrants.at(-1))
  await run()
  expect(orders).toEqual(usesGrants.map((usesGrants) => ({ pods: [], confirmedMs: 1, hosts, usesGrants })))
  expect(log.own.records.get('guards/a')!.value).toEqual({ hosts, waitMs: after })
})

test('new hosts do not switch a guard', async () => {
  const moved = scene({}, { hosts: () => ({}) })
  await moved.run()
  expect(moved.orders.map(({ usesGrants }) => usesGrants)).toEqual([undefined, undefined])
})

const other: GuardedPod = { ...pod, uid: 'other', isOrdinal: false, volumes: [] }
const external: GuardedPod = { ...other, uid: 'external', hasExternalVolumes: true }
const leaving: GuardedPod = { ...external, uid: 'leaving' }
const withdrawn = { waitMs: 25_000, resetsHost: undefined }

test.each<[string, GuardedPod[], GuardedPod[], string[], object]>([
  ['one of two such pods ends', [external, leaving], [pod, external], ['first external'], {}],
  ['the last such pod ends', [leaving], [pod], ['first leaving', 'first'], withdrawn],
  ['its volume is no longer external', [leaving], [{ ...other, uid: 'leaving' }], ['leaving', 'leaving'], withdrawn],
])('the orders of a server with external volumes when %s', async (_, before, pods, uids, change) => {
  const promise = { hosts, waitMs: 25_001, resetsHost: true }
  const state = { order: { ...withGrants!, pods: before }, pods: () => pods, resetsHost: true }
  const { log, orders, run } = scene({ 'guards/a': promise }, { ...state, grants: () => ({}) })
  await run()
  expect(orders.map((order) => order.pods.map(({ uid }) => uid).join(' '))).toEqual(uids)
  expect(orders.at(-1)!.usesGrants).toBe(true)
  expect(log.own.records.get('guards/a')!.value).toEqual({ ...promise, ...change })
})

test.each([
  ['has not reported its wait', undefined, true],
  ['has no watchdog', 25_000, false],
])('a server whose guard %s promises no reset', async (_, waitMs, resetsHost) => {
  const { log, run } = scene({}, { order: withGrants, pods: () => [external], resetsHost, grants: () => ({ waitMs }) })
  await run()
  expect(log.own.records.get('guards/a')!.value).toEqual({ hosts, waitMs })
})

test('the last pod with external volumes leaves the order only after a write', async () => {
  const { orders, run } = scene({}, { order: { ...withArp!, pods: [leaving] }, pods: () => [] })
  await run()
  expect(orders.map(({ pods }) => pods)).toEqual([[leaving], []])
})

test('a pod without records is killed after the first stage of a fence', async () => {
  const { server, run } = scene({ 'fences/a': { isComplete: false, leaseEnded: true }, 'volumes/data': null })
  await run()
  expect(server.kill).toHaveBeenCalledWith(pod)
})

const yielded = { 'fences/a': { isComplete: true, yielded: { kind: 'disk' } } }
const faulty = {
  hasFault: true,
  order: { pods: [pod, other, { ...pod, hasExternalVolumes: true as const }], confirmedMs: 0 },
}

test.each<[string, object, Partial<GuardedServer>, string, boolean, number[]]>([
  ['it has yielded and has a fault', yielded, faulty, 'ab', true, [2]],
  ['it has yielded and has booted', yielded, { hasFault: true, order: undefined }, 'ab', true, []],
  ['its fault has ended', yielded, {}, 'ab', false, [0]],
  ['it has not yielded', fenced, { hasFault: true }, 'ab', false, [0]],
  ['it is the only voter', yielded, { hasFault: true }, 'a', false, [0]],
])('whether a server keeps its fence when %s', async (_, fence, state, voters, isKept, podCounts) => {
  const { log, server, orders } = scene({ ...fence, ...volume('b') }, state, voters)
  await confirm(server, log)
  expect([log.own.records.get('fences/a') !== undefined, orders.map(({ pods }) => pods.length)]).toEqual([
    isKept,
    podCounts,
  ])
})
