import { afterEach, beforeEach, expect, test } from 'bun:test'
import {
  configmaps,
  customresourcedefinitions,
  events,
  namespaces,
} from '../../../../api/schema/generated/resources.ts'
import type { ApiObject } from '../../object/meta.ts'
import type { ResourceRef } from '../../object/types.ts'
import { SimulatedCluster } from '../../test/cluster.ts'
import { VirtualTime } from '../../test/virtual-time.ts'

// The informers of CRDs start later than the collector, and some never sync.

const widgets: ResourceRef<ApiObject> = {
  group: 'example.com',
  version: 'v1',
  resource: 'widgets',
  kind: 'Widget',
  namespaced: true,
}
const count = 30
const version = (name: string, served: boolean, storage: boolean) => ({
  name,
  served,
  storage,
  schema: { openAPIV3Schema: { type: 'object' } },
})

let time: VirtualTime
let cluster: SimulatedCluster
const maps = () => cluster.client.resource(configmaps, 'default')
const hasMap = async (name: string) => (await maps().list()).items.some(({ metadata }) => metadata?.name === name)
const pass = (ms = 120_000) => new Promise((resolve) => setTimeout(resolve, ms))
const ownersOfWidgets = async (ref = widgets) =>
  (await cluster.client.resource(ref, 'default').list()).items.map(({ metadata }) => metadata?.ownerReferences ?? [])
const orphans = Array.from({ length: count }, () => [])

async function serve(...versions: object[]): Promise<void> {
  const definitions = cluster.client.resource(customresourcedefinitions)
  await definitions.patch('widgets.example.com', { spec: { versions } }, { type: 'merge' })
  await pass()
}

beforeEach(async () => {
  time = new VirtualTime(1)
  cluster = await SimulatedCluster.start({ nodes: 0, clock: time })
  const names = { plural: 'widgets', kind: 'Widget' }
  await cluster.client.resource(customresourcedefinitions).create({
    metadata: { name: 'widgets.example.com' },
    spec: { group: 'example.com', scope: 'Namespaced', names, versions: [version('v1', true, true)] },
  })
  await pass(5000)
  const { uid = '' } = (await maps().create({ metadata: { name: 'app' } })).metadata!
  const ownerReferences = [{ apiVersion: 'v1', kind: 'ConfigMap', name: 'app', uid, blockOwnerDeletion: true }]
  for (let at = 0; at < count; at++)
    await cluster.client.resource(widgets, 'default').create({ metadata: { name: `w${at}`, ownerReferences } })
})

afterEach(async () => {
  await cluster.stop()
  time.restore()
})

test('a new leader orphans custom objects before it lets their owner go', async () => {
  await cluster.control.stop()
  await maps().delete('app', { propagationPolicy: 'Orphan' })
  await cluster.changeLeader()
  await pass()
  expect([await hasMap('app'), await ownersOfWidgets()]).toEqual([false, orphans])
})

test.each(['Orphan', 'Foreground'] as const)(
  'a CRD that cannot be listed holds up only the owners of its objects: %s',
  async (propagationPolicy) => {
    await serve(version('v1', false, true))
    await cluster.changeLeader()
    await maps().create({ metadata: { name: 'other' } })
    for (const name of ['app', 'other']) await maps().delete(name, { propagationPolicy })
    await pass()
    expect([await hasMap('app'), await hasMap('other')]).toEqual([true, false])
    const { items } = await cluster.client.resource(events, 'default').list()
    expect(items).toMatchObject([{ reason: 'DependentsUnavailable', involvedObject: { name: 'app' } }])
    await serve(version('v1', true, true))
    expect([await hasMap('app'), await ownersOfWidgets()]).toEqual([
      false,
      propagationPolicy === 'Orphan' ? orphans : [],
    ])
  },
)

test('objects are orphaned in the version that their CRD serves now', async () => {
  await serve(version('v1', false, false), version('v2', true, true))
  await maps().delete('app', { propagationPolicy: 'Orphan' })
  await pass()
  expect([await hasMap('app'), await ownersOfWidgets({ ...widgets, version: 'v2' })]).toEqual([false, orphans])
})

test('a wrong owner reference in another namespace does not make a live owner count as deleted', async () => {
  const { client } = cluster
  const { uid = '' } = (await client.resource(widgets, 'default').get('w0')).metadata!
  const owner = { apiVersion: 'example.com/v1', kind: 'Widget', name: 'w0', uid }
  await maps().create({ metadata: { name: 'owned', ownerReferences: [owner] } })
  await serve(version('v1', false, true))
  await cluster.changeLeader()
  await client.resource(namespaces).create({ metadata: { name: 'other' } })
  const ownerReferences = [{ ...owner, apiVersion: 'v1', kind: 'ConfigMap' }]
  await client.resource(configmaps, 'other').create({ metadata: { name: 'wrong', ownerReferences } })
  await pass()
  await maps().create({ metadata: { name: 'later', ownerReferences: [owner] } })
  await pass()
  await serve(version('v1', true, true))
  expect([await hasMap('owned'), await hasMap('later')]).toEqual([true, true])
})
