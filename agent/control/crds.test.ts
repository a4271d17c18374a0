import { afterEach, expect, test } from 'bun:test'
import { startLocalApi } from '../../api/local/local-api.ts'
import { configmaps, customresourcedefinitions, leases, namespaces } from '../../api/schema/generated/resources.ts'
import type { CustomResourceDefinition } from '../../api/schema/generated/types/apiextensions-v1.ts'
import { systemClock } from '../../mesh/clock/clock.ts'
import { silentLogger } from '../../mesh/logger/logger.ts'
import type { ApiObject } from './object/meta.ts'
import type { ResourceRef } from './object/types.ts'
import { SimulatedCluster } from './test/cluster.ts'

let cluster: SimulatedCluster
afterEach(() => cluster.stop())

function definition(plural: string, kind: string, shortName: string): CustomResourceDefinition {
  const names = { plural, kind, singular: kind.toLowerCase(), listKind: `${kind}List`, shortNames: [shortName] }
  const version = { name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }
  const metadata = { name: `${plural}.example.com` }
  return { metadata, spec: { group: 'example.com', scope: 'Namespaced', names, versions: [version] } }
}

const widgets: ResourceRef<ApiObject> = {
  group: 'example.com',
  version: 'v1',
  resource: 'widgets',
  kind: 'Widget',
  namespaced: true,
}

async function conditionsOf(name: string): Promise<Record<string, string>> {
  const { status } = await cluster.client.resource(customresourcedefinitions).get(`${name}.example.com`)
  return Object.fromEntries((status?.conditions ?? []).map(({ type, status, reason }) => [type, `${status} ${reason}`]))
}

test('a definition is established, keeps its names from others, and ends its objects before it', async () => {
  cluster = await SimulatedCluster.start({ nodes: 0 })
  const { client } = cluster
  const definitions = client.resource(customresourcedefinitions)
  await definitions.create(definition('widgets', 'Widget', 'wd'))
  await cluster.until('it is served', async () => (await conditionsOf('widgets')).Established !== undefined)
  expect(await conditionsOf('widgets')).toEqual({
    NamesAccepted: 'True NoConflicts',
    Established: 'True InitialNamesAccepted',
  })
  await definitions.create(definition('gadgets', 'Gadget', 'wd'))
  await cluster.until('it is judged', async () => (await conditionsOf('gadgets')).NamesAccepted !== undefined)
  expect(await conditionsOf('gadgets')).toEqual({
    NamesAccepted: 'False ShortNamesConflict',
    Established: 'False NotAccepted',
  })
  // Each node follows the definitions for itself.
  const beside = await startLocalApi({ store: cluster.store, clock: systemClock, log: silentLogger, peer: 'peer-2' })
  expect((await beside.client('bob').resource(widgets, 'default').list()).items).toEqual([])
  await beside.stop()
  const held = { metadata: { name: 'held', finalizers: ['example.com/hold'] } }
  const made = await client.resource(widgets, 'default').create(held)
  const { uid = '', name = '' } = made.metadata ?? {}
  const ownerReferences = [{ apiVersion: 'example.com/v1', kind: 'Widget', name, uid }]
  await client.resource(configmaps, 'default').create({ metadata: { name: 'owned', ownerReferences } })
  await definitions.delete('widgets.example.com')
  await cluster.until('its objects are told to go', async () => {
    const { metadata } = await client.resource(widgets, 'default').get('held')
    return metadata?.deletionTimestamp !== undefined
  })
  await expect(client.resource(widgets, 'default').create({ metadata: { name: 'late' } })).rejects.toThrow(
    'create not allowed while custom resource definition is terminating',
  )
  await client.resource(widgets, 'default').patch('held', { metadata: { finalizers: null } }, { type: 'merge' })
  await cluster.until('the definition is gone, and the name is free', async () => {
    return (await conditionsOf('gadgets')).Established === 'True InitialNamesAccepted'
  })
  await expect(definitions.get('widgets.example.com')).rejects.toThrow('not found')
  await cluster.until('what was owned is gone', async () => {
    const { items } = await client.resource(configmaps, 'default').list()
    return !items.some(({ metadata }) => metadata?.name === 'owned')
  })
})

test('a namespace takes custom objects with it', async () => {
  cluster = await SimulatedCluster.start({ nodes: 0 })
  const { client } = cluster
  await client.resource(customresourcedefinitions).create(definition('widgets', 'Widget', 'wd'))
  await cluster.until('it is served', async () => (await conditionsOf('widgets')).Established !== undefined)
  await client.resource(namespaces).create({ metadata: { name: 'other' } })
  await client.resource(widgets, 'other').create({ metadata: { name: 'one' } })
  await client.resource(namespaces).delete('other')
  await cluster.until('the namespace is gone', async () => {
    const { items } = await client.resource(namespaces).list()
    return !items.some(({ metadata }) => metadata?.name === 'other')
  })
  expect((await client.resource(widgets).list()).items).toEqual([])
})

/** Where a node of an older release puts it: whatever it says, and with a status that tells nothing. */
async function storeAsOlderRelease(object: CustomResourceDefinition, conditions: object[] = []): Promise<void> {
  const name = object.metadata!.name!
  const status = { conditions, acceptedNames: { plural: '', kind: '' }, storedVersions: [] }
  const kind = { apiVersion: 'apiextensions.k8s.io/v1', kind: 'CustomResourceDefinition' }
  const stored = { ...kind, ...object, metadata: { name, uid: `uid of ${name}`, generation: 1 }, status }
  const { revision } = await cluster.store.commit({
    id: { origin: 'older', counter: cluster.store.revision },
    class: 'durable',
    preconditions: [],
    author: { user: 'older', peer: 'older' },
    changes: [
      {
        key: `registry/apiextensions.k8s.io/customresourcedefinitions/${name}`,
        value: Buffer.from(JSON.stringify(stored)),
      },
    ],
  })
  await cluster.api.registry.cache.waitFor(revision)
}

const established = { type: 'Established', status: 'True', lastTransitionTime: '2026-01-01T00:00:00Z' }
const withVersions = (object: CustomResourceDefinition, versions: CustomResourceDefinition['spec']['versions']) => ({
  ...object,
  spec: { ...object.spec, versions },
})

test('definitions that an older release stored are served if they can be, and harm nobody else', async () => {
  cluster = await SimulatedCluster.start({ nodes: 0 })
  const { client } = cluster
  const definitions = client.resource(customresourcedefinitions)
  await client.resource(leases, 'default').create({ metadata: { name: 'kept' } })
  const builtIn = definition('leases', 'Lease', 'le')
  await storeAsOlderRelease({
    metadata: { name: 'leases.coordination.k8s.io' },
    spec: { ...builtIn.spec, group: 'coordination.k8s.io' },
  })
  await storeAsOlderRelease(withVersions(definition('gadgets', 'Gadget', 'gd'), []))
  await storeAsOlderRelease(definition('widgets', 'Widget', 'wd'))
  await cluster.until('the good one is served', async () => (await conditionsOf('widgets')).Established !== undefined)
  expect((await definitions.get('widgets.example.com')).status?.storedVersions).toEqual(['v1'])
  await cluster.until('the bad one is judged', async () => (await conditionsOf('gadgets')).Established !== undefined)
  expect(await conditionsOf('gadgets')).toEqual({ Established: 'False Invalid' })
  await client.resource(widgets, 'default').create({ metadata: { name: 'one' } })

  // An older node beside takes in what nobody can serve.
  await storeAsOlderRelease(withVersions(definition('widgets', 'Widget', 'wd'), []), [established])
  expect((await client.resource(widgets, 'default').list()).items).toHaveLength(1)

  await definitions.delete('leases.coordination.k8s.io')
  await cluster.until('the definition is gone', async () => {
    const { items } = await definitions.list()
    return !items.some(({ metadata }) => metadata?.name === 'leases.coordination.k8s.io')
  })
  expect((await client.resource(leases, 'default').get('kept')).metadata?.deletionTimestamp).toBeUndefined()
})

test('what custom objects own stays while their definition cannot be served', async () => {
  cluster = await SimulatedCluster.start({ nodes: 0 })
  const { client } = cluster
  const [version] = definition('widgets', 'Widget', 'wd').spec.versions
  const broken = withVersions(definition('widgets', 'Widget', 'wd'), [{ ...version!, storage: false }])
  await storeAsOlderRelease(broken, [established])
  const ownerReferences = [{ apiVersion: 'example.com/v1', kind: 'Widget', name: 'one', uid: 'one' }]
  const maps = client.resource(configmaps, 'default')
  await maps.create({ metadata: { name: 'owned', ownerReferences } })
  await maps.create({ metadata: { name: 'owner' } })
  const { uid = '' } = (await maps.get('owner')).metadata ?? {}
  const ofMap = [{ apiVersion: 'v1', kind: 'ConfigMap', name: 'owner', uid }]
  await maps.create({ metadata: { name: 'later', ownerReferences: ofMap } })
  await maps.delete('owner')
  await cluster.until('the collector has worked', async () => {
    return !(await maps.list()).items.some(({ metadata }) => metadata?.name === 'later')
  })
  expect((await maps.get('owned')).metadata?.deletionTimestamp).toBeUndefined()
})

test('what a custom object owns stays and goes with it, also when its kind is defined anew with another scope', async () => {
  cluster = await SimulatedCluster.start({ nodes: 0 })
  const { client } = cluster
  const definitions = client.resource(customresourcedefinitions)
  const define = async (scope: string) => {
    const made = definition('widgets', 'Widget', 'wd')
    await definitions.create({ ...made, spec: { ...made.spec, scope } })
    await cluster.until('it is served', async () => (await conditionsOf('widgets')).Established !== undefined)
  }
  await define('Namespaced')
  await client.resource(widgets, 'default').create({ metadata: { name: 'before' } })
  await definitions.delete('widgets.example.com')
  await cluster.until('it is gone', async () => (await definitions.list()).items.length === 0)
  await Bun.sleep(500)
  await define('Cluster')
  const ofCluster = client.resource({ ...widgets, namespaced: false })
  const { uid = '' } = (await ofCluster.create({ metadata: { name: 'one' } })).metadata ?? {}
  const maps = client.resource(configmaps, 'default')
  const ownerReferences = [{ apiVersion: 'example.com/v1', kind: 'Widget', name: 'one', uid }]
  await maps.create({ metadata: { name: 'owned', ownerReferences } })
  await Bun.sleep(1200)
  expect((await maps.get('owned')).metadata?.deletionTimestamp).toBeUndefined()
  await ofCluster.delete('one')
  await cluster.until('what it owned is gone', async () => {
    return !(await maps.list()).items.some(({ metadata }) => metadata?.name === 'owned')
  })
})

test('what named an owner before its kind was served is kept, and collected like any other afterwards', async () => {
  cluster = await SimulatedCluster.start({ nodes: 0 })
  const { client } = cluster
  const maps = client.resource(configmaps, 'default')
  const ownerReferences = [{ apiVersion: 'example.com/v1', kind: 'Widget', name: 'one', uid: 'of another cluster' }]
  await maps.create({ metadata: { name: 'restored', ownerReferences } })
  // Objects tell the second in which they were made.
  await Bun.sleep(1000)
  await client.resource(customresourcedefinitions).create(definition('widgets', 'Widget', 'wd'))
  await cluster.until('it is served', async () => (await conditionsOf('widgets')).Established !== undefined)
  await maps.create({ metadata: { name: 'later', ownerReferences } })
  const names = async () => (await maps.list()).items.map(({ metadata }) => metadata?.name)
  await cluster.until('the collector has worked', async () => !(await names()).includes('later'))
  await client.resource(widgets, 'default').create({ metadata: { name: 'one' } })
  await maps.patch('restored', { metadata: { labels: { a: 'b' } } }, { type: 'merge' })
  await Bun.sleep(300)
  await cluster.changeLeader()
  await Bun.sleep(300)
  expect(await names()).toContain('restored')
})
