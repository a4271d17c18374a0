import { afterEach, beforeEach, expect, test } from 'bun:test'
import type { Client } from '../../../../api/client/client.ts'
import { SiteSwitch } from '../../../../api/client/site-switch.ts'
import { type LocalApi, startLocalApi } from '../../../../api/local/local-api.ts'
import { silentNeighboursOf } from '../../../../api/object/site.ts'
import { configmaps, nodes } from '../../../../api/schema/generated/resources.ts'
import { silentLogger as log } from '../../../../mesh/logger/logger.ts'
import { MemoryStore } from '../../../../mesh/store/test/memory.ts'
import { bootstrapCluster } from '../../../cluster/bootstrap.ts'
import { VirtualTime } from '../../../control/test/virtual-time.ts'
import { failoverStatus, setFailover } from './admin.ts'
import { ReportWriter } from './report-writer.ts'

let clock: VirtualTime
const apis: LocalApi[] = []
const pass = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms))
const reportIn = async (client: Client) => silentNeighboursOf(await client.resource(nodes).get('a'))

async function startApi(): Promise<{ client: Client; store: MemoryStore }> {
  const store = new MemoryStore({ clock })
  apis.push(await startLocalApi({ store, clock, log, peer: 'a' }))
  const client = apis.at(-1)!.client('test')
  await client.resource(nodes).create({ metadata: { name: 'a' } })
  return { client, store }
}

beforeEach(() => {
  clock = new VirtualTime(1)
})

afterEach(async () => {
  for (const api of apis.splice(0)) await api.stop()
  clock.restore()
})

test('a new cluster has fast failover, and an upgraded cluster needs the command', async () => {
  const { client } = await startApi()
  const isEnabledAfterElection = async () => {
    await bootstrapCluster(client, {
      apiService: '10.43.0.1',
      dns: '10.43.0.10',
      node: '10.44.0.1',
      podCidr: '10.42.0.0/24',
    })
    return (await failoverStatus(client, [])).enabled
  }
  expect(await isEnabledAfterElection()).toBe(true)
  await client.resource(configmaps, 'kube-system').delete('skein-failover')
  expect(await isEnabledAfterElection()).toBe(false)
  await setFailover(client, { loneNodeToleration: '1m' })
  expect(await setFailover(client, { enabled: 'true' })).toEqual({ enabled: true, loneNodeTolerationSeconds: 60 })
  expect(await setFailover(client, { loneNodeToleration: '-1s' }).catch(String)).toContain('expected a duration')
})

test('a write that hangs does not hold up the report', async () => {
  const { client, store } = await startApi()
  const commit = store.commit.bind(store)
  store.commit = () => new Promise(() => {})
  const writer = new ReportWriter(client, 'a', log)
  writer.set(['b'])
  await pass(100)
  store.commit = commit
  await pass(2500)
  writer.stop()
  expect(await reportIn(client)).toEqual(['b'])
})

test('the report follows the client to a branch and back', async () => {
  const [{ client: main }, { client: branch }] = [await startApi(), await startApi()]
  const stores = new SiteSwitch(() => main)
  const writer = new ReportWriter(stores.client('a'), 'a', log)
  writer.set(['b'])
  await pass(100)
  stores.follow(() => branch)
  await pass(500)
  expect([await reportIn(main), await reportIn(branch)]).toEqual([['b'], ['b']])
  writer.set([])
  await pass(500)
  stores.follow(undefined)
  await pass(500)
  writer.stop()
  expect([await reportIn(main), await reportIn(branch)]).toEqual([[], []])
})
