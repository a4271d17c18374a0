import { afterEach, beforeEach, expect, test } from 'bun:test'
import { forbidden } from '../../api/object/status.ts'
import { customresourcedefinitions, storageversionmigrations } from '../../api/schema/generated/resources.ts'
import { messageOf } from '../../test/lab/failure.ts'
import type { ApiObject } from './object/meta.ts'
import type { ResourceRef } from './object/types.ts'
import { SimulatedCluster } from './test/cluster.ts'

let cluster: SimulatedCluster
beforeEach(async () => {
  cluster = await SimulatedCluster.start({ nodes: 0 })
})
afterEach(() => cluster.stop())

const name = 'widgets.example.com'
const group = 'example.com'
const widgets: ResourceRef<ApiObject> = { group, version: 'v1', resource: 'widgets', kind: 'Widget', namespaced: true }
const definitions = () => cluster.client.resource(customresourcedefinitions)
const migrations = () => cluster.client.resource(storageversionmigrations)
const schema = { openAPIV3Schema: { type: 'object' } }
const versions = (stored: string) =>
  ['v1', 'v2'].map((name) => ({ name, served: true, storage: name === stored, schema }))
const storedVersions = async () => (await definitions().get(name)).status?.storedVersions
const onDisk = () => [
  ...new Set(
    cluster.api.registry
      .view()
      .list(widgets)
      .map(({ apiVersion }) => apiVersion),
  ),
]

/** So many widgets that were stored as v1, of a definition that stores v2 by now. */
async function withOldWidgets(count: number): Promise<void> {
  const names = { plural: 'widgets', kind: 'Widget' }
  await definitions().create({
    metadata: { name },
    spec: { group, scope: 'Namespaced', names, versions: versions('v1') },
  })
  const all = cluster.client.resource(widgets, 'default')
  await cluster.until('they are served', () => all.list().then(Boolean, () => false))
  await Promise.all(Array.from({ length: count }, (_, i) => all.create({ metadata: { name: `w-${i}` } })))
  await definitions().patch(name, { spec: { versions: versions('v2') } }, { type: 'merge' })
  expect([onDisk(), await storedVersions()]).toEqual([['example.com/v1'], ['v1', 'v2']])
}

const begin = (name: string, resource = { group, resource: 'widgets' }) =>
  migrations().create({ metadata: { name }, spec: { resource } })

async function ended(name: string) {
  const endOf = async () =>
    (await migrations().get(name)).status?.conditions?.find((one) => one.type !== 'Running' && one.status === 'True')
  await cluster.until(`${name} has ended`, async () => (await endOf()) !== undefined)
  return (await endOf())!
}

test('all objects are stored anew, also when the leader changes, and the old version may go', async () => {
  await withOldWidgets(120)
  await begin('first')
  await begin('second')
  await cluster.changeLeader()
  expect((await ended('first')).type).toBe('Succeeded')
  expect([onDisk(), await storedVersions()]).toEqual([['example.com/v2'], ['v2']])
  expect((await cluster.client.resource(widgets, 'default').get('w-1')).metadata?.generation).toBe(1)
  expect((await ended('second')).type).toBe('Succeeded')
  await definitions().patch(name, { spec: { versions: versions('v2').slice(1) } }, { type: 'merge' })
  const undone = { ...(await migrations().get('first')), status: {} }
  expect(await messageOf(migrations().updateStatus(undone))).toContain('cannot be set to false once it is true')
})

test('an object that is refused fails the migration, and its version stays', async () => {
  await withOldWidgets(3)
  cluster.api.registry.admission.add({
    name: 'refusing',
    validate({ operation, name }) {
      if (operation === 'UPDATE' && name === 'w-1') throw forbidden(widgets, name, 'not this one')
    },
  })
  await begin('first')
  expect(await ended('first')).toMatchObject({ type: 'Failed', message: expect.stringContaining('not this one') })
  const conditionOf = async () =>
    (await definitions().get(name)).status?.conditions?.find(({ type }) => type === 'StorageMigrating')
  await cluster.until('the definition says so', async () => (await conditionOf())?.reason === 'MigrationFailed')
  expect(await storedVersions()).toEqual(['v1', 'v2'])
})

test('built-in objects are as they should be', async () => {
  await begin('namespaces', { group: '', resource: 'namespaces' })
  expect((await ended('namespaces')).type).toBe('Succeeded')
})
