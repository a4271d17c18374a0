import { expect, test } from 'bun:test'
import { MemorySiteLogs } from '../../../../framework/test/memory-site-logs.ts'
import { confirm, type GuardedServer } from './confirmation.ts'

const pod = { uid: 'first', name: 'shop/db-0', freezer: '', isOrdinal: true, volumes: ['data'] }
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
