import { expect, test } from 'bun:test'
import { ApiError } from '../../../../../api/object/api-error.ts'
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import { configmaps, deployments, namespaces, secrets } from '../../../../../api/schema/generated/resources.ts'
import { StoreError } from '../../../../../mesh/store/store.ts'
import { failureOf } from '../../../../../test/lab/failure.ts'
import { withSiteChange } from './keep-site.ts'
import { personClient } from './test/person.ts'
import { createMap, dataOf, deployment, type Opening, patchMap, put, TwoSides } from './test/two-sides.ts'

async function changedInSite(sides: TwoSides): Promise<Opening> {
  await createMap(sides, 'prices', { tea: '1' })
  const site = await sides.open()
  await patchMap(site, 'prices', { tea: '2', cake: '2' })
  return site
}

test('a field conflict holds the whole change, and keeping the site keeps the other changes of main', async () => {
  await using sides = await TwoSides.start()
  const site = await changedInSite(sides)
  await patchMap({ client: sides.client.as('carol') }, 'prices', { tea: '3', milk: '3' })
  await sides.merge(site)
  expect(await dataOf(sides, 'prices')).toEqual({ tea: '3', milk: '3' })
  const conflict = (await sides.conflicts())[0]!
  const authors = { site: { authors: ['alice'] }, main: { authors: ['carol'] } }
  expect(conflict).toMatchObject({ reason: 'FieldConflict', fields: ['data.tea'], siteName: 'leeds', ...authors })
  const maps = sides.client.resource<KubernetesObject>(configmaps, 'shop')
  await maps.update(withSiteChange(conflict, await maps.get('prices')))
  expect(await dataOf(sides, 'prices')).toEqual({ tea: '2', cake: '2', milk: '3' })
  await maps.delete('prices')
  await maps.create(withSiteChange(conflict, undefined))
  expect(await dataOf(sides, 'prices')).toEqual({ tea: '2', cake: '2' })
})

const remove = (sides: TwoSides) => sides.client.resource(configmaps, 'shop').delete('prices')
const cases: [string, string, (sides: TwoSides, site: Opening) => unknown][] = [
  ['main deleted the object', 'IdentityConflict', remove],
  [
    'main recreated the object',
    'IdentityConflict',
    (sides) => remove(sides).then(() => createMap(sides, 'prices', { tea: '1' })),
  ],
  ['main deleted the namespace', 'IdentityConflict', ({ client }) => client.resource(namespaces).delete('shop')],
  [
    'the namespace lost its label',
    'Forbidden',
    ({ client }) => client.resource(namespaces).update({ metadata: { name: 'shop' } }),
  ],
  ['its primary was removed', 'Forbidden', ({ removed }) => removed.add('primary')],
  [
    'an earlier author lacks the permission',
    'Forbidden',
    async (_, site) => {
      await patchMap({ client: personClient(site.api, { name: 'dave', groups: [] }) }, 'prices', { milk: '2' })
      await patchMap(site, 'prices', { cake: '4' })
    },
  ],
  [
    'admission refuses an earlier author',
    'Rejected',
    async ({ api }, site) => {
      await patchMap({ client: personClient(site.api, { name: 'dave', groups: ['staff'] }) }, 'prices', { milk: '2' })
      api.registry.admission.add({
        name: 'policy',
        validate({ context }) {
          if (context.user.name === 'alice') throw new ApiError(403, 'Forbidden', 'not alice')
        },
      })
    },
  ],
]

test.each(cases)('a change is held if %s', async (_, reason, happen) => {
  await using sides = await TwoSides.start()
  const site = await changedInSite(sides)
  await happen(sides, site)
  const stored = async () => (await sides.store.list('registry/')).entries.map(({ value }) => value)
  const before = await stored()
  await sides.merge(site)
  expect(await sides.reasons()).toEqual([`prices: ${reason}`])
  expect(await stored()).toEqual(before)
})

test('a new object keeps its uid, and the second site to take its name gets a Conflict', async () => {
  await using sides = await TwoSides.start()
  const [first, second] = [await sides.open(), await sides.open()]
  const { metadata } = await createMap(first, 'prices', { tea: '1' })
  await createMap(second, 'prices', { tea: '2' })
  for (const site of [first, second]) await sides.merge(site)
  expect((await sides.client.resource(configmaps, 'shop').get('prices')).metadata!.uid).toBe(metadata!.uid)
  expect(await sides.reasons()).toEqual(['prices: IdentityConflict'])
})

test('nothing is created in a later namespace of the same name', async () => {
  await using sides = await TwoSides.start()
  const site = await sides.open()
  await createMap(site, 'prices')
  const { name, labels, uid } = (await sides.client.resource(namespaces).get('shop')).metadata!
  await put(sides.store, 'registry/core/namespaces/shop', null)
  await sides.client.resource(namespaces).create({ metadata: { name, labels } })
  await sides.merge(site)
  expect(await sides.conflicts()).toMatchObject([{ reason: 'IdentityConflict', namespaceUid: uid }])
})

test('a Deployment is held with its ConfigMap, also after an interruption', async () => {
  await using sides = await TwoSides.start()
  const site = await changedInSite(sides)
  await site.client.resource(deployments, 'shop').create(deployment('web', 1))
  await patchMap(sides, 'prices', { tea: '3' })
  const { line } = sides
  sides.line = (_, commit) => commit().then(() => Promise.reject(new StoreError('Closed', 'stopped')))
  await failureOf(sides.merge(site))
  sides.line = line
  await sides.merge(site)
  expect(await sides.reasons()).toEqual(['prices: FieldConflict', 'web: DependencyHeld'])
})

test('scaling needs only the permission for the scale subresource', async () => {
  await using sides = await TwoSides.start()
  await sides.client.resource(deployments, 'shop').create(deployment('web', 1))
  const site = await sides.open()
  await site.client.resource(deployments, 'shop').updateScale({ metadata: { name: 'web' }, spec: { replicas: 3 } })
  sides.allows = ({ subresource }) => subresource === 'scale'
  await sides.merge(site)
  expect((await sides.client.resource(deployments, 'shop').get('web')).spec!.replicas).toBe(3)
})

test('fields that were applied in the site keep their manager', async () => {
  await using sides = await TwoSides.start()
  const apply = ({ client }: Pick<Opening, 'client'>, fieldManager: string, data: object) => {
    const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'prices' }, data }
    return client.resource(configmaps, 'shop').patch('prices', object, { type: 'apply', fieldManager })
  }
  await apply(sides, 'till', { tea: '1' })
  const site = await sides.open()
  await apply(site, 'till', { tea: '2', cake: '2' })
  await apply(sides, 'office', { milk: '3' })
  await sides.merge(site)
  expect((await apply(sides, 'till', { tea: '4' })).data).toEqual({ tea: '4', milk: '3' })
})

test("a refusal does not quote a Secret's values", async () => {
  await using sides = await TwoSides.start()
  const site = await sides.open()
  await site.client.resource(secrets, 'shop').create({ metadata: { name: 'key' }, data: { key: 'c2VjcmV0' } })
  const validate = () => Promise.reject(new ApiError(400, 'BadRequest', 'c2VjcmV0 is too short'))
  sides.api.registry.admission.add({ name: 'webhook', validate })
  await sides.merge(site)
  expect((await sides.conflicts())[0]!.message).not.toContain('c2VjcmV0')
})

test("only clients' changes in autonomous namespaces are recorded", async () => {
  await using sides = await TwoSides.start()
  await sides.client.resource(namespaces).create({ metadata: { name: 'office' } })
  const site = await sides.open()
  await site.client.resource(configmaps, 'office').create({ metadata: { name: 'prices' } })
  await createMap({ client: site.api.client('system:control') }, 'prices')
  expect(site.journal.records).toEqual([])
})

test('a record of a later release is not skipped', async () => {
  await using sides = await TwoSides.start()
  const records = [{ revision: 2 ** 52, timeMs: 0, data: Buffer.from('{"version":2}') }]
  expect(String(await failureOf(sides.merge({ journal: { id: 'later', primary: '', records } })))).toContain('upgrade')
})
