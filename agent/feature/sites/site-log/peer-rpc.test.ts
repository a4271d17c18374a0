import { afterEach, expect, mock, spyOn, test } from 'bun:test'
import { setImmediate } from 'node:timers/promises'
import { siteLabel } from '../../../../api/object/site.ts'
import { MemorySiteLogs } from '../../../framework/test/memory-site-logs.ts'
import { linkedPeers } from '../../../framework/test/peers.ts'
import { connectSiteLogs } from './peer-rpc.ts'

afterEach(() => void mock.restore())

/** Counts turns of the event loop, in which the links deliver, so that the machine's speed does not matter. */
async function sleep(ms: number) {
  for (let turn = 0; turn < ms / 10; turn++) await setImmediate()
}

/** s1 and s2 have the log of the site `shop`. s3 has been moved there, and still runs another site's log. */
function connect() {
  spyOn(Bun, 'sleep').mockImplementation(sleep as never)
  const { all, calls } = linkedPeers(3, 0)
  const site = new MemorySiteLogs('shop', 's1')
  const logs = [site, site, new MemorySiteLogs('depot', 's3')].map((one) => ({ ...one.own, ...one.of(one.site)! }))
  const list = () => ['s3', 's1', 's2'].map((name) => ({ metadata: { name, labels: { [siteLabel]: 'shop' } } }))
  const cluster = { membership: { nodeNamed: (key: string) => ({ key }) } }
  const localApi = { registry: { view: () => ({ list }) } }
  const clients = all.map((mesh, index) =>
    connectSiteLogs({ mesh, cluster, localApi } as never, () => logs[index] as never),
  )
  return {
    site,
    logs,
    clients,
    asked: () =>
      calls
        .splice(0)
        .map((call) => call.split(' ')[1])
        .join(),
  }
}
const change = { key: 'pods/db', version: 0, value: 1 }
const codeOf = (request: Promise<unknown>) => request.catch(({ code }) => code)

test.each([
  ['its own site', 0],
  ['another site', 2],
])('a client of %s reads after a barrier, and only from its generation', async (_, index) => {
  const { site, logs, clients, asked } = connect()
  const client = clients[index]!('shop', 1)
  spyOn(logs[0]!, 'barrier').mockImplementationOnce(() => sleep(10).then(() => void site.records.apply([change], 5)))
  expect(await client.list('pods/')).toEqual([{ ...change, version: 5 }])
  await sleep(5000)
  expect(asked()).toBe(index === 0 ? '' : 's1')
  expect([await client.commit([{ ...change, key: 'other' }]), await codeOf(client.commit([change]))]).toEqual([
    1,
    'PreconditionFailed',
  ])
  for (const generation of [0, 2]) expect(await codeOf(clients[index]!('shop', generation).commit([]))).toBe('NoQuorum')
  site.hasQuorum = false
  expect([await codeOf(client.list('')), await codeOf(client.commit([]))]).toEqual(['NoQuorum', 'NoQuorum'])
})

test('a write goes once to a server that has the log, and its outcome is unknown after any other error', async () => {
  const { logs, clients, asked } = connect()
  const client = clients[2]!('shop', 1)
  logs[0]!.status.site = 'depot'
  expect([await client.commit([change]), asked()]).toEqual([1, 's1,s2,s2'])
  logs[1]!.commit = () => Promise.reject(new Error('a bug'))
  expect([await codeOf(client.commit([])), asked()]).toEqual(['Unknown', 's2,s2'])
})
