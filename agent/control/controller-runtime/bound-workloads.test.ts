import { afterEach, beforeEach, expect, test } from 'bun:test'
import { boundSiteLabel, siteLabel } from '../../../api/object/site.ts'
import { cronjobs, jobs, namespaces, nodes, pods, statefulsets } from '../../../api/schema/generated/resources.ts'
import { silentLogger as log } from '../../../mesh/logger/logger.ts'
import { MemorySiteLogs } from '../../framework/test/memory-site-logs.ts'
import { startBranchControl } from '../branch-control.ts'
import { SimulatedCluster } from '../test/cluster.ts'
import { VirtualTime } from '../test/virtual-time.ts'

let clock: VirtualTime
let cluster: SimulatedCluster
let heardMs: number | undefined
const labels = { [siteLabel]: 'shop', [boundSiteLabel]: 'shop' }
const containers = [{ name: 'main', image: 'first' }]
const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms))
const jobCount = () => cluster.api.registry.view().list(jobs).length

beforeEach(async () => {
  clock = new VirtualTime(1)
  heardMs = undefined
  cluster = await SimulatedCluster.start({
    clock,
    nodes: 1,
    heard: () => new Map([['node-0', heardMs ?? clock.monotonicMs()]]),
  })
  const { client } = cluster
  await client.resource(nodes).patch('node-0', { metadata: { labels } }, { type: 'merge' })
  await client.resource(namespaces).create({ metadata: { name: 'shop', labels } })
  const template = { spec: { containers, restartPolicy: 'Never', schedulerName: 'absent' } }
  const spec = { schedule: '* * * * *', jobTemplate: { spec: { template } } }
  await client.resource(cronjobs, 'shop').create({ metadata: { name: 'report' }, spec })
})

afterEach(async () => {
  await cluster.stop()
  clock.restore()
})

test('main misses the ticks of a cut-off site, and then runs only the last', async () => {
  await cluster.workers.stop()
  heardMs = 0
  await sleep(310_000)
  expect(jobCount()).toBe(0)
  heardMs = undefined
  const status = { conditions: [{ type: 'Ready', status: 'True' }] }
  await cluster.client.resource(nodes).patch('node-0', { status }, { type: 'merge' }, 'status')
  await sleep(20_000)
  expect(jobCount()).toBe(1)
})

test('a branch replaces a pod at its revision, does not scale down or roll out, and limits waiting Jobs', async () => {
  const { client, api } = cluster
  const [sets, view] = [client.resource(statefulsets, 'shop'), api.registry.view()]
  const template = { metadata: { labels }, spec: { containers } }
  await sets.create({ metadata: { name: 'db' }, spec: { replicas: 2, selector: { matchLabels: labels }, template } })
  await sleep(10_000)
  await cluster.control.stop()
  const onMain = await client.resource(pods, 'shop').get('db-0')
  await sets.patch(
    'db',
    { spec: { replicas: 1, template: { spec: { containers: [{ name: 'main', image: 'second' }] } } } },
    { type: 'merge' },
  )
  await client.resource(pods, 'shop').delete('db-0')
  const siteLogs = new MemorySiteLogs('shop', 'node-0')
  cluster.control = startBranchControl({
    client,
    clock,
    log,
    site: 'shop',
    members: () => new Set(['node-0']),
    siteLogs,
    podOnMain: () => onMain,
  })
  await sleep(12 * 60_000)
  for (const name of ['db-0', 'db-1']) expect(view.get(pods, 'shop', name)?.object.spec).toMatchObject({ containers })
  expect(jobCount()).toBe(10)
})
