import { expect, test } from 'bun:test'
import { bindingLabels, siteLabel, zoneLabel } from '../../../../api/object/site.ts'
import { sites } from '../../../../api/object/site-kind.ts'
import { deleteObject } from '../../../../api/resource/write/delete.ts'
import {
  customresourcedefinitions,
  namespaces,
  nodes,
  persistentvolumes,
} from '../../../../api/schema/generated/resources.ts'
import { removeMember } from '../../../../mesh/identity/admission.ts'
import { addNodes, fakeNode } from '../../../control/test/fake-worker.ts'
import { settleMs } from './discovery.ts'
import { readDataHolders } from './protect/data-holders.ts'
import { siteDeletionGuard } from './site-admission/deletion-guard.ts'
import { siteLab } from './test/site-lab.ts'

const merge = { type: 'merge' } as const

const localVolume = (namespace: string, values: string[]) => ({
  metadata: { name: namespace },
  spec: {
    capacity: { storage: '1Gi' },
    accessModes: ['ReadWriteOnce'],
    local: { path: '/data' },
    claimRef: { namespace, name: 'data' },
    nodeAffinity: {
      required: {
        nodeSelectorTerms: [{ matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values }] }],
      },
    },
  },
})

test("labels, Sites and the home site follow --site, and a user's zone and values stay", async () => {
  await using lab = await siteLab()
  await lab.untilSites('site-a*:a,b site-c:c,d')
  await lab.client.resource(nodes).patch('b', { metadata: { labels: { [zoneLabel]: 'mine' } } }, merge)
  await lab.client.resource(sites).patch('site-c', { spec: { values: { till: '7' } } }, merge)
  await lab.announce('a', 'office')
  await lab.announce('d', 'shop')
  await lab.untilSites('office*:a,b shop:c,d site-c:')
  expect(await lab.labelsOf('a')).toMatchObject({ [siteLabel]: 'office', [zoneLabel]: 'office' })
  expect(await lab.labelsOf('b')).toMatchObject({ [siteLabel]: 'office', [zoneLabel]: 'mine' })
  await lab.until(() => lab.membership.siteOf('b').isHome)

  const { summaries } = lab.controller
  const touched = await lab.client.resource(nodes).patch('a', { metadata: { labels: { x: 'y' } } }, merge)
  await lab.until(() => lab.controller.summaries !== summaries)
  await lab.controller.stop()
  expect(String(lab.store.revision)).toBe(touched.metadata!.resourceVersion!)
}, 30_000)

test('a cluster with voters in several sites gets no home site, and a deleted CRD returns', async () => {
  await using lab = await siteLab({ voters: ['a', 'b', 'c'] })
  await lab.untilSites('site-a:a,b site-c:c,d')

  const crds = lab.client.resource(customresourcedefinitions)
  const { metadata } = await crds.get('sites.skein.local')
  await crds.delete('sites.skein.local')
  await lab.until(async () => (await crds.list()).items.some((crd) => crd.metadata!.uid !== metadata!.uid))
  await lab.untilSites('site-a:a,b site-c:c,d')
}, 30_000)

test('a node that restores a cluster of one protected site under a new name joins that site', async () => {
  await using lab = await siteLab()
  const { client, membership } = lab
  await lab.untilSites('site-a*:a,b site-c:c,d')
  await client.resource(namespaces).create({ metadata: { name: 'till', labels: bindingLabels('site-c') } })
  for (const name of 'bcd') await membership.change('restore', () => removeMember(membership, name))
  for (const name of 'ab') await client.resource(nodes).delete(name)
  await addNodes(client, [fakeNode('a')])
  await lab.until(async () => (await lab.labelsOf('a'))[siteLabel])
  expect((await lab.labelsOf('a'))[siteLabel]).toBe('site-c')
}, 30_000)

test('a member that has rejoined a restored cluster still counts as the oldest of its network', async () => {
  const restoredMs = Date.now() + 3600_000
  await using lab = await siteLab({ joinedMs: [restoredMs + 60_000, restoredMs, 2, 3] })
  await lab.until(async () => (await lab.labelsOf('a'))[siteLabel])
  expect((await lab.labelsOf('a'))[siteLabel]).toBe('site-a')
}, 30_000)

test('a user can delete a Site only when it has no nodes', async () => {
  await using lab = await siteLab()
  const { registry } = lab.api
  registry.admission.add(siteDeletionGuard)
  await lab.untilSites('site-a*:a,b site-c:c,d')
  const context = { user: { name: 'ann', groups: [] }, warn() {} }
  const remove = (name: string) =>
    deleteObject(registry, { definition: registry.definitionOf(sites), namespace: '', name, context }, {})
  await expect(remove('site-c')).rejects.toThrow('the site still has nodes (c, d)')
  await lab.client.resource(sites).create({ metadata: { name: 'planned' }, spec: {} })
  await remove('planned')
  await lab.untilSites('site-a*:a,b site-c:c,d')
}, 30_000)

test('a server holds protected data if it has a local volume of a protected namespace', async () => {
  await using lab = await siteLab()
  for (const [namespace, values] of Object.entries({ till: ['c'], other: ['d'], shared: ['a', 'b'] }))
    await lab.client.resource(persistentvolumes).create(localVolume(namespace, values))
  const { items } = await lab.client.resource(nodes).list()
  expect([...(await readDataHolders(lab.client, new Set(['till', 'shared']), items))]).toEqual(['c'])
}, 30_000)

test('a server that moves stays in its site, with a warning, until its protected volume is gone', async () => {
  await using lab = await siteLab()
  const { client, membership, controller } = lab
  const announce = (name: string, router: string, neighbours: string[]) =>
    membership.announce(name, { udp: [], webSocket: [] }, { rendezvous: [], listens: false, neighbours, router })
  await Promise.all([announce('c', 'shop', ['d']), announce('d', 'shop', ['c'])])
  await lab.until(async () => JSON.stringify(await client.resource(nodes).get('d')).includes('shop'))
  await client.resource(namespaces).create({ metadata: { name: 'till', labels: bindingLabels('site-c') } })
  await client.resource(persistentvolumes).create(localVolume('till', ['d']))
  await Promise.all([announce('c', 'shop', []), announce('d', 'elsewhere', [])])
  const { partial } = settleMs
  settleMs.partial = 0
  try {
    await lab.until(() => controller.bindingWarnings.some(({ code }) => code === 'site-server-moved'))
    expect((await lab.labelsOf('d'))[siteLabel]).toBe('site-c')
    await client.resource(persistentvolumes).patch('till', { spec: { claimRef: null } }, merge)
    // The controller does not watch volumes.
    await client.resource(nodes).patch('d', { metadata: { labels: { x: 'y' } } }, merge)
    await lab.until(async () => (await lab.labelsOf('d'))[siteLabel] === 'site-d')
  } finally {
    settleMs.partial = partial
  }
}, 30_000)
