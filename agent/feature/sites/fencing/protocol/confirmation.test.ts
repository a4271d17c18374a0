import { expect, test } from 'bun:test'
import { MemorySiteLogs } from '../../../../framework/test/memory-site-logs.ts'
import { confirm, type GuardedServer } from './confirmation.ts'

const pod = { uid: 'first', name: 'shop/db-0', freezer: '', isOrdinal: true, volumes: ['data'] }
const fenced = { 'fences/a': { isComplete: true } }
const recorded = { 'pods/shop/db-0': { uid: 'first', node: 'a' } }

test.each<[string, object, boolean]>([
  ['nothing was taken over', { ...fenced, ...recorded, 'volumes/data': { status: { primary: 'a' } } }, false],
  ['it has no records yet', {}, false],
  ['its volume has moved', { ...recorded, 'volumes/data': { status: { primary: 'b' } } }, true],
  ['its ordinal was given up during the fence', fenced, true],
])('whether a pod is killed before its lease is renewed: %s', async (_, records, isKilled) => {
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
  }
  await confirm(server, { own: logs.own, client })
  expect(calls).toEqual([...(isKilled ? ['kill'] : []), 'without hosts', 'with hosts'])
  expect(logs.records.get('fences/a')).toBeUndefined()
})
