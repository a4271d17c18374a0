/** Helm's pods only pretend here. test/kubectl/site-stack.test.ts runs the real Helm. */

import { afterEach, beforeEach, expect, test } from 'bun:test'
import { siteLabel } from '../../../../api/object/site.ts'
import { sites } from '../../../../api/object/site-kind.ts'
import { authorAnnotation } from '../../../../api/object/user.ts'
import { updateObject } from '../../../../api/resource/write/write.ts'
import {
  configmaps,
  cronjobs,
  daemonsets,
  deployments,
  namespaces,
  nodes,
  persistentvolumeclaims,
  pods,
  secrets,
  statefulsets,
} from '../../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import type { Fate } from '../../../control/test/fake-worker.ts'
import { VirtualTime } from '../../../control/test/virtual-time.ts'
import { helmCharts } from '../../applications/helm/index.ts'
import { helmCrds } from '../../applications/helm/settings.ts'
import { helmNodeLabel } from '../../applications/helm/shared/kind.ts'
import { siteStackCrds } from './settings.ts'
import { siteStacks, stackLabel } from './shared/stack.ts'
import { StackCluster } from './test/stack-cluster.ts'

const merge = { type: 'merge' } as const
const version = (v: number) => ({ chart: { content: 'H4sI', values: { v } }, progressDeadlineSeconds: 100 })
const allReady = 'Ready Ready Ready'
const settle = (ms = 20_000) => new Promise((resolve) => setTimeout(resolve, ms))
let time: VirtualTime
let t: StackCluster

function workload(name: string, image = 'good', more = {}) {
  const spec = { nodeSelector: { [siteLabel]: 'a' }, containers: [{ name, image }] }
  const template = { metadata: { labels: { name } }, spec }
  return { metadata: { name }, spec: { selector: { matchLabels: { name } }, template, ...more } }
}

beforeEach(async () => {
  // Virtual time does not wait for an import.
  await Promise.all([siteStackCrds.load(), helmCrds.load()])
  time = new VirtualTime(1)
  const fates: Record<string, Fate> = { good: 'run', bad: 'pend' }
  const fateOf = ({ spec }: Pod) => fates[spec!.containers[0]!.image!] ?? 'succeed'
  const context = { checkCredential: async () => 'revoked' }
  t = await StackCluster.start(['a', 'b', 'c'], { clock: time, fateOf }, context)
})

afterEach(async () => {
  await t.cluster.stop()
  time.restore()
})

async function install() {
  await t.create(version(1))
  await t.untilSites(allReady)
}

test('an unready StatefulSet stops the rollout, also offline and under a new leader, and a rollback replaces its pod', async () => {
  await install()
  await t.change(version(2))
  await t.of(statefulsets, 'shop-a').create(workload('db', 'bad'))
  expect(await t.untilSites('Failed Waiting Waiting')).toContain('StatefulSet db is not ready after 100 s')
  t.cluster.workers.dead.add('a')
  await t.cluster.changeLeader()
  await settle(90_000)
  await t.untilSites('Failed Waiting Waiting')
  t.cluster.workers.revive('a')
  await t.change(version(1))
  await t.of(statefulsets, 'shop-a').patch('db', workload('db'), merge)
  await t.untilSites(allReady)
})

test('a site that is cut off during its wave is skipped, and gets new time when it returns', async () => {
  await install()
  t.cluster.workers.dead.add('a')
  await t.change(version(2))
  await t.of(deployments, 'shop-a').create(workload('till', 'bad'))
  await t.untilSites('Offline Ready Ready')
  await settle(100_000)
  t.cluster.workers.revive('a')
  await t.untilSites('Updating Ready Ready')
})

test.each([
  [
    'deselecting a site',
    () => t.change({ siteSelector: { matchLabels: { [siteLabel]: 'b' } } }),
    () => t.change({ siteSelector: null }),
  ],
  [
    'deleting a Site',
    () => t.of(sites).delete('a'),
    () => t.of(sites).create({ apiVersion: 'skein.local/v1', kind: 'Site', metadata: { name: 'a' } }),
  ],
  ['deleting the stack', () => t.of(siteStacks).delete('shop'), () => t.create(version(1))],
])('%s stops its workloads until it is undone', async (_, stop, resume) => {
  await install()
  await t.of(deployments, 'shop-a').create(workload('till', 'good', { replicas: 2 }))
  await t.of(statefulsets, 'shop-a').create(workload('db'))
  await t.of(daemonsets, 'shop-a').create(workload('printer'))
  const jobTemplate = {
    spec: { template: { spec: { ...workload('report').spec.template.spec, restartPolicy: 'Never' } } },
  }
  for (const suspend of [false, true])
    await t
      .of(cronjobs, 'shop-a')
      .create({ metadata: { name: `${suspend}` }, spec: { schedule: '0 0 29 2 *', suspend, jobTemplate } })
  const state = async () => {
    await settle()
    const suspended = (await t.of(cronjobs).list()).items.map(({ spec }) => spec!.suspend)
    return [(await t.of(pods, 'shop-a').list()).items.length, ...suspended]
  }
  expect(await state()).toEqual([4, false, true])
  await stop()
  expect(await state()).toEqual([0, true, true])
  await resume()
  expect(await state()).toEqual([4, false, true])
  await t.untilSites(allReady)
})

test('Helm starts again elsewhere if its own node is cut off', async () => {
  t.cluster.workers.dead.add('office')
  await t.create(version(1))
  await t.until(async () => (await t.of(pods).list()).items[0]!.spec!.nodeName)
  await t.of(nodes).patch('c', { metadata: { labels: { [helmNodeLabel]: 'true' } } }, merge)
  await t.untilSites(allReady)
})

test('a PVC outlives its owner, but not its namespace, which is then installed afresh', async () => {
  await install()
  const { uid } = (await t.of(configmaps, 'shop-a').create({ metadata: { name: 'owner' } })).metadata!
  await t.of(persistentvolumeclaims, 'shop-a').create({
    metadata: { name: 'data', ownerReferences: [{ apiVersion: 'v1', kind: 'ConfigMap', name: 'owner', uid: uid! }] },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  })
  await t.of(configmaps, 'shop-a').delete('owner')
  await settle()
  expect((await t.of(persistentvolumeclaims).list()).items).toHaveLength(1)
  const chartUid = async () => (await t.of(helmCharts, 'skein-stack-shop').get('shop-a')).metadata.uid
  const before = await chartUid()
  await t.of(namespaces).delete('shop-a')
  await t.until(async () => (await chartUid()) !== before)
  expect((await t.of(persistentvolumeclaims).list()).items).toEqual([])
})

test('each site gets its own Secret, and a changed Secret waits for the rollout', async () => {
  await t.create({ ...version(1), secrets: [{ name: 'db', from: 'db-$(SKEIN_SITE)' }] })
  expect(await t.untilSites('Failed Failed Failed')).toContain('the Secret db-a is missing')
  const originals = t.of(secrets, 'skein-stack-shop')
  for (const key of 'abc') await originals.create({ metadata: { name: `db-${key}` }, stringData: { key } })
  await t.untilSites(allReady)
  await t.change({ paused: true })
  await originals.patch('db-b', { stringData: { key: 'new' } }, merge)
  await t.untilSites('Ready Waiting Ready')
  const copy = async () => atob((await t.of(secrets, 'shop-b').get('db')).data!.key!)
  expect(await copy()).toBe('b')
  await t.change({ paused: false })
  await t.untilSites(allReady)
  expect(await copy()).toBe('new')
})

test('an existing namespace is used only if it is labelled for the stack', async () => {
  await t.of(namespaces).create({ metadata: { name: 'shop-a' } })
  await t.create(version(1))
  expect(await t.untilSites('Failed Waiting Waiting')).toContain('belongs to something else')
  await t.of(namespaces).create({ metadata: { name: 'other', labels: { [stackLabel]: 'shop' } } })
  expect(await t.untilSites('Failed')).toContain('other is not protected')
  await t.of(namespaces).patch('other', { metadata: { labels: { [siteLabel]: 'a' } } }, merge)
  await t.untilSites(allReady)
  expect((await t.status())!.sites[0]!.namespace).toBe('other')
  // It keeps its name when it is installed again, so that its PVCs wait for their data.
  const uidOfOther = async () => (await t.of(namespaces).get('other')).metadata!.uid
  const before = await uidOfOther()
  await t.of(namespaces).delete('other')
  await t.until(async () => (await uidOfOther()) !== before)
  await t.untilSites(allReady)
  expect((await t.status())!.sites[0]!.namespace).toBe('other')
})

test('nothing is installed for a revoked author', async () => {
  await t.create(version(1), { [authorAnnotation]: '{"name":"ann"}' })
  expect(await t.untilSites('Failed Waiting Waiting')).toContain('revoked')
  expect((await t.of(helmCharts).list()).items).toEqual([])
})

test('only a user who may update a stack adds a namespace to it, removes one, or changes its site', async () => {
  const { registry } = t.cluster.api
  const label = (labels: Record<string, string>, groups: string[] = []) =>
    updateObject(
      registry,
      {
        definition: registry.definitionOf(namespaces),
        namespace: '',
        name: 'own',
        context: { user: { name: 'ann', groups }, warn() {} },
      },
      {
        verb: 'update',
        subresource: '',
        compute: (one) => ({ ...structuredClone(one), metadata: { ...one.metadata, labels: { ...labels } } }),
      },
    ).then(() => 'accepted', String)
  await t.of(namespaces).create({ metadata: { name: 'own' } })
  const member = { [stackLabel]: 'shop', [siteLabel]: 'a' }
  const refusal = '"update" on sitestacks.skein.local/shop'
  expect(await label(member)).toContain(refusal)
  expect(await label(member, ['system:masters'])).toBe('accepted')
  expect(await label({ ...member, team: 'sales' })).toBe('accepted')
  expect(await label({ ...member, [siteLabel]: 'b' })).toContain(refusal)
  expect(await label({ [siteLabel]: 'a' })).toContain(refusal)
})
