import { expect, mock, test } from 'bun:test'
import { MemorySiteLogs } from '../../../../framework/test/memory-site-logs.ts'
import { logWith, pod } from '../test/log-with.ts'
import { confirm, type GuardedServer, needsConfirmation, type Order } from './confirmation.ts'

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
