import { afterAll, expect, test } from 'bun:test'
import { objectWhen } from '../../api/client/object-when.ts'
import { customresourcedefinitions } from '../../api/schema/generated/resources.ts'
import { definitionOf } from '../feature/network/load-balancer/controller/crd-schema.ts'
import type { DeclaredCrds } from '../framework/state/declaration.ts'
import { crdInstaller, installCrds, writeCrds } from './controller-runtime/crd-installer.ts'
import { SimulatedCluster } from './test/cluster.ts'

const refOf = (resource: string, group = 'example.org') => ({
  group,
  version: 'v1',
  resource,
  kind: `K${resource}`,
  namespaced: true,
})
type Ref = ReturnType<typeof refOf>
const crdOf = (ref: Ref, description: string) => definitionOf(ref, { type: 'object', description }, {})
const declare = (ref: Ref, revision: number): DeclaredCrds => ({
  kind: 'crds',
  resources: [ref],
  installedBy: 'a command',
  load: async () => ({ crds: [crdOf(ref, `revision ${revision}`)], revision }),
})

const [own, borrowed, unused] = [refOf('own', 'skein.local'), refOf('borrowed'), refOf('unused')]
const installer = crdInstaller([unused, own, borrowed].map((ref) => declare(ref, 2)))
const cluster = await SimulatedCluster.start({ nodes: 0, featureControllers: [installer] })
afterAll(() => cluster.stop())
const { client } = cluster
const api = client.resource(customresourcedefinitions)
const schemaOf = (crd: ReturnType<typeof crdOf>) => crd.spec.versions[0]!.schema!.openAPIV3Schema!.description

test('the leader updates the CRDs that an earlier release created without a revision, and creates no unused one', async () => {
  for (const ref of [own, borrowed]) {
    const { metadata } = await client
      .as('system:skein-addresses')
      .resource(customresourcedefinitions)
      .create(crdOf(ref, 'old'))
    expect(await objectWhen(api, metadata!.name!, (crd) => schemaOf(crd) === 'revision 2')).toBeDefined()
  }
  await expect(api.get('unused.example.org')).rejects.toThrow('not found')
})

test("a later revision stays, and so does another project's schema", async () => {
  const [ref, name] = [refOf('shared'), 'shared.example.org']
  const schemaAfter = async (revision: number) => {
    await writeCrds(client, declare(ref, revision))
    return schemaOf(await api.get(name))
  }
  expect(await installCrds(client, declare(ref, 2))).toEqual([name])
  expect((await client.resource(ref).list()).items).toEqual([])
  expect([await schemaAfter(1), await schemaAfter(3)]).toEqual(['revision 2', 'revision 3'])
  await api.patch(name, crdOf(ref, 'upstream'), { type: 'merge', fieldManager: 'kubectl' })
  expect(await schemaAfter(4)).toBe('upstream')
  await api.patch(name, { metadata: { annotations: { 'skein.local/crd-revision': '0' } } }, { type: 'merge' })
  expect([await schemaAfter(4), await schemaAfter(5)]).toEqual(['revision 4', 'revision 5'])
})
