import { expect, mock, spyOn, test } from 'bun:test'
import { configmaps, customresourcedefinitions, secrets } from '../../../api/schema/generated/resources.ts'
import { silentLogger } from '../../../mesh/logger/logger.ts'
import type { ApiObject } from '../object/meta.ts'
import type { ResourceRef } from '../object/types.ts'
import { SimulatedCluster } from '../test/cluster.ts'
import { Informers } from './informers.ts'

test.each<ResourceRef<ApiObject>>([configmaps, secrets])(
  'controllers parse no $kind that they do not need',
  async (ref) => {
    const cluster = await SimulatedCluster.start()
    const objects = cluster.client.resource(ref, 'default')
    await objects.create({ metadata: { name: 'unneeded' } })
    const owner = await objects.create({ metadata: { name: 'owner' } })
    const ownerReferences = [{ apiVersion: 'v1', kind: ref.kind, name: 'owner', uid: owner.metadata!.uid! }]
    await objects.create({ metadata: { name: 'dependent', ownerReferences } })
    // Written past the API, so that no parsed copy exists.
    const { registry } = cluster.api
    const item = registry.peek(registry.definitionOf(ref), 'default', 'unneeded')!
    const { key, value } = item
    const parse = spyOn(Object.getPrototypeOf(item), 'parse')
    try {
      const context = { user: { name: 'alice', groups: [] }, warn() {} }
      await registry.commit({ class: 'durable', preconditions: [], changes: [{ key, value }] }, context, 'update')
      await cluster.changeLeader()
      await objects.delete('owner')
      await cluster.until('the dependent is collected', async () => {
        return (await objects.list({ fieldSelector: 'metadata.name=dependent' })).items.length === 0
      })
      expect((parse.mock.contexts as (typeof item)[]).map(({ name }) => name)).not.toContain('unneeded')
    } finally {
      parse.mockRestore()
      await cluster.stop()
    }
  },
)

test('the informer of a custom resource waits for its CRD without polling', async () => {
  const cluster = await SimulatedCluster.start({ nodes: 0 })
  const widgets = { group: 'example.com', version: 'v1', resource: 'widgets', kind: 'Widget', namespaced: false }
  const refused = Promise.withResolvers<void>()
  // Each retry draws its jitter.
  const random = mock(() => 0)
  const informers = new Informers(cluster.client, { ...silentLogger, debug: () => refused.resolve() }, random)
  try {
    await informers.of(customresourcedefinitions).synced()
    const informer = informers.of(widgets)
    await refused.promise
    await new Promise(setImmediate)
    expect(random).not.toHaveBeenCalled()
    const version = { name: 'v1', served: true, storage: true }
    await cluster.client.resource(customresourcedefinitions).create({
      metadata: { name: 'widgets.example.com' },
      spec: {
        group: 'example.com',
        scope: 'Cluster',
        names: { plural: 'widgets', kind: 'Widget' },
        versions: [{ ...version, schema: { openAPIV3Schema: { type: 'object' } } }],
      },
    })
    await informer.synced()
    expect(informers.crdOutlines().find(({ spec }) => spec.group === 'example.com')?.spec.versions).toEqual([version])
  } finally {
    informers.stop()
    await cluster.stop()
  }
})
