/** The test plays Helm in site a. test/kubectl/site-stack-changes.long.ts uses the real Helm. */
import { afterEach, beforeEach, expect, test } from 'bun:test'
import type { ApiObject } from '../../../../../api/object/object.ts'
import { siteLabel } from '../../../../../api/object/site.ts'
import { sites } from '../../../../../api/object/site-kind.ts'
import { updateObject } from '../../../../../api/resource/write/write.ts'
import {
  configmaps,
  deployments,
  jobs,
  namespaces,
  persistentvolumeclaims,
  persistentvolumes,
  pods,
  secrets,
  statefulsets,
  storageclasses,
} from '../../../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { resourcesServed } from '../../../../../api/schema/resource.ts'
import { VirtualTime } from '../../../../control/test/virtual-time.ts'
import { helmCrds } from '../../../applications/helm/settings.ts'
import { digestOf } from '../../../applications/manifests/index.ts'
import { siteStackCrds } from '../settings.ts'
import { siteStacks } from '../shared/stack.ts'
import { claim, fates, job, object, settings, workload } from '../test/objects.ts'
import { StackCluster } from '../test/stack-cluster.ts'
import { waveSize } from './removal.ts'

const merge = { type: 'merge' } as const
const settle = (ms = 5000) => new Promise((resolve) => setTimeout(resolve, ms))
const allReady = 'Ready Ready Ready'
let time: VirtualTime
let t: StackCluster
let declared: ReturnType<typeof object>[]
/** The image of each pod that has started. */
let runs: string[]
let revision: number

async function playHelm(pod: Pod): Promise<void> {
  const client = t.cluster.client.as('system:serviceaccount:skein-stack-shop:helm-shop-a')
  const apply = (body: ReturnType<typeof object>, metadata: object) =>
    client
      .resource(resourcesServed().find(({ kind }) => kind === body.kind)!, 'shop-a')
      .patch(
        body.metadata.name,
        { ...body, metadata: { ...body.metadata, ...metadata } },
        { type: 'apply', fieldManager: 'helm', force: true },
      )
  try {
    for (const body of declared) await apply(body, { annotations: { 'meta.helm.sh/release-name': 'shop' } })
    await t.finishHelm(pod, declared)
  } catch (error) {
    const containerStatuses = [{ name: 'helm', state: { terminated: { exitCode: 1, message: String(error) } } }]
    await t.of(pods, 'skein-stack-shop').patch(pod.metadata!.name!, { status: { containerStatuses } }, merge, 'status')
  }
}

async function rollOut(objects: typeof declared, phases = allReady): Promise<string> {
  declared = objects
  await t.change({ revision: ++revision })
  return t.untilSites(phases)
}

beforeEach(async () => {
  await Promise.all([siteStackCrds.load(), helmCrds.load()])
  time = new VirtualTime(1)
  declared = []
  runs = []
  revision = 0
  const seen = new Set<string>()
  const fateOf = (pod: Pod) => {
    const { name, image = '' } = pod.spec!.containers[0]!
    const isNew = !seen.has(pod.metadata!.uid!)
    seen.add(pod.metadata!.uid!)
    if (name === 'helm' && pod.spec!.serviceAccountName !== 'helm-shop-a') return 'succeed'
    if (isNew && name === 'helm') void playHelm(pod)
    else if (isNew) runs.push(image)
    return name === 'helm' ? 'pend' : (fates[image] ?? 'run')
  }
  t = await StackCluster.start(['a', 'b', 'c'], { clock: time, fateOf })
  await t.create({ chart: { content: 'H4sI' }, progressDeadlineSeconds: 100 })
  await t.untilSites(allReady)
})

afterEach(async () => {
  await t.cluster.stop()
  time.restore()
})

test('pods restart only if their configuration has changed, and the next site waits until they have stayed up', async () => {
  await rollOut([settings('1'), workload(deployments)])
  await rollOut([settings('1'), workload(deployments)])
  expect(runs).toEqual(['good'])
  await rollOut([settings('2'), workload(deployments)], 'Updating Waiting Waiting')
  await settle(20_000)
  expect((await t.status())!.sites[0]!.message).toContain('has not stayed ready for 30 s')
  await t.untilSites(allReady)
  expect(runs).toEqual(['good', 'good'])
})

test('a changed Job is replaced, a failed Job stops the rollout, and a finished Job never runs again', async () => {
  await rollOut([job('job-1')])
  await rollOut([job('job-2')])
  await t.of(jobs, 'shop-a').delete('migrate', { propagationPolicy: 'Background' })
  await settle()
  await t.untilSites(allReady)
  await rollOut([job('job-2')])
  expect(await rollOut([job('failing')], 'Failed Waiting Waiting')).toContain('Job migrate has failed')
  await settle(60_000)
  await t.untilSites('Failed Waiting Waiting')
  await rollOut([job('job-1')])
  expect(runs).toEqual(['job-1', 'job-2', 'failing'])
})

test('drift is reported, and a new revision restores everything but a PVC', async () => {
  const objects = [claim('1Gi'), settings('1'), workload(deployments)]
  await rollOut(objects)
  expect((await t.status())!.sites[0]!.message).toBeUndefined()
  await t.of(configmaps, 'shop-a').patch('settings', { data: { value: 'by hand' } }, merge)
  await t.until(
    async () => (await t.status())!.sites[0]!.message === 'changed in the site: ConfigMap settings (data.value)',
  )
  await t.of(deployments, 'shop-a').delete('till')
  expect(await t.untilSites('Drifted Ready Ready')).toContain('missing: Deployment till')
  await rollOut(objects)
  await t.of(persistentvolumeclaims, 'shop-a').delete('data')
  await t.untilSites('Drifted Ready Ready')
  expect(await rollOut(objects, 'Failed Waiting Waiting')).toContain('restore it from a backup')
  await t.of(namespaces).patch('shop-a', { metadata: { annotations: { 'skein.local/known-pvcs': null } } }, merge)
  await rollOut(objects)
})

test('a site is not ready without its release, and is ready again once a missing object is created by hand', async () => {
  await rollOut([settings('1')])
  await t.of(configmaps, 'shop-a').delete('settings')
  await t.untilSites('Drifted Ready Ready')
  await t.of(configmaps, 'shop-a').create(settings('1') as object)
  await t.untilSites(allReady)
  await t.of(secrets, 'shop-a').delete('release')
  expect(await t.untilSites('Drifted Ready Ready')).toContain('Helm release was removed')
})

test('pods restart when a rollout undoes a change by hand to their configuration', async () => {
  const objects = [settings('1'), workload(deployments)]
  await rollOut(objects)
  await t.of(configmaps, 'shop-a').patch('settings', { data: { value: 'by hand' } }, merge)
  await t.until(async () => (await t.status())!.sites[0]!.message?.startsWith('changed in the site'))
  await rollOut(objects)
  await rollOut(objects)
  expect(runs).toEqual(['good', 'good'])
})

test('undoing a change by hand restarts no pod that uses other configuration', async () => {
  const objects = [settings('1'), object(configmaps, 'prices', { data: { vat: '20' } }), workload(deployments)]
  await rollOut(objects)
  await t.of(configmaps, 'shop-a').patch('prices', { data: { vat: '19' } }, merge)
  await t.until(async () => (await t.status())!.sites[0]!.message?.startsWith('changed in the site'))
  await rollOut(objects)
  expect(runs).toEqual(['good'])
})

test("the time of an earlier release stays in a workload's digest, so that an upgrade restarts nothing", async () => {
  const restoredAt = '2026-01-01T00:00:00.000Z'
  const annotations = { 'skein.local/config-restored': restoredAt }
  await t.of(namespaces).patch('shop-a', { metadata: { annotations } }, merge)
  await rollOut([settings('1'), workload(deployments)])
  const { metadata, data } = await t.of(configmaps, 'shop-a').get('settings')
  const { template } = (await t.of(deployments, 'shop-a').get('till')).spec!
  const digest = digestOf([[[metadata!.uid, data, undefined]], restoredAt])
  expect(template.metadata!.annotations!['skein.local/config-digest']).toBe(digest)
})

test('a revert removes the workload that a failed run of Helm has left', async () => {
  await rollOut([workload(deployments, 'bad'), object(configmaps, 'INVALID', {})], 'Failed Waiting Waiting')
  await rollOut([])
  expect((await t.of(deployments).list()).items).toEqual([])
})

test('a StatefulSet with OnDelete is not ready before its pods are replaced', async () => {
  const set = (image: string) => workload(statefulsets, image, { updateStrategy: { type: 'OnDelete' } })
  await rollOut([set('good')])
  expect(await rollOut([set('better')], 'Failed Waiting Waiting')).toContain('waits for you to delete its pods')
  await t.of(pods, 'shop-a').delete('db-0')
  await t.untilSites(allReady)
})

test("a larger volume template grows the StatefulSet's PVCs, and restarts nothing", async () => {
  await t
    .of(storageclasses)
    .create({ metadata: { name: 'own' }, provisioner: 'example.com/own', allowVolumeExpansion: true })
  const spec = {
    accessModes: ['ReadWriteOnce'],
    capacity: { storage: '1Gi' },
    storageClassName: 'own',
    hostPath: { path: '/data' },
  }
  await t.of(persistentvolumes).create({ metadata: { name: 'data' }, spec })
  const set = (size: string) => {
    const { metadata, spec } = claim(size) as never as { metadata: object; spec: object }
    return workload(statefulsets, 'good', {
      volumeClaimTemplates: [{ metadata, spec: { ...spec, storageClassName: 'own' } }],
    })
  }
  for (const size of ['1Gi', '2Gi', '1Gi']) await rollOut([set(size)])
  const grown = await t.of(persistentvolumeclaims, 'shop-a').get('data-db-0')
  expect([grown.spec!.resources!.requests!.storage, runs]).toEqual(['2Gi', ['good']])
})

test('a renamed StatefulSet does not start without its data, unless the earlier one is deleted first', async () => {
  const spec = { accessModes: ['ReadWriteOnce'], capacity: { storage: '1Gi' }, hostPath: { path: '/data' } }
  for (const name of ['first', 'second']) await t.of(persistentvolumes).create({ metadata: { name }, spec })
  const { metadata, spec: claimSpec } = claim('1Gi') as never as { metadata: object; spec: object }
  const set = (name: string) => ({
    ...workload(statefulsets, 'good', { volumeClaimTemplates: [{ metadata, spec: claimSpec }] }),
    metadata: { name },
  })
  await rollOut([set('db')])
  expect(await rollOut([set('postgres')], 'Failed Waiting Waiting')).toContain('without the data in the PVC data-db-0')
  expect(runs).toEqual(['good'])
  await t.of(statefulsets, 'shop-a').delete('db')
  await rollOut([set('postgres')])
})

async function warningsOf(ref: typeof siteStacks | typeof sites, name: string, spec: object): Promise<string> {
  const { registry } = t.cluster.api
  const warnings: string[] = []
  const context = {
    user: { name: 'ann', groups: ['system:masters'] },
    warn: (text: string) => void warnings.push(text),
  }
  const compute = (one: ApiObject) => ({ ...one, spec: { ...one.spec, ...spec } })
  await updateObject(
    registry,
    { definition: registry.definitionOf(ref), namespace: '', name, context },
    { verb: 'update', subresource: '', compute },
  )
  return warnings.join()
}

test('a wrong selector warns, stops one site, and can be taken back', async () => {
  await t.change({ firstSites: ['b'] })
  const typo = { siteSelector: { matchLabels: { [siteLabel]: 'typo' } } }
  expect(await warningsOf(siteStacks, 'shop', typo)).toContain('stops the application in 3 sites (a, b, c)')
  await t.cluster.changeLeader()
  await settle(90_000)
  await t.untilSites('Stopping Stopped Stopping')
  await t.change({ siteSelector: null })
  await t.untilSites(allReady)
  await t.change(typo)
  await t.untilSites('Stopping Stopped Stopping')
  await t.untilSites('Stopped Stopped Stopped')
})

test('the waves of a removal double, and a later removal begins with one site', () => {
  const sizes = [[], [950], [0, 850, 850], [0, 850, 850, 850, 850], [0, 0]].map((times) =>
    waveSize(times, 100, 5, 1000),
  )
  expect(sizes).toEqual([1, 0, 4, 5, 1])
})

test("a Site's value warns if nothing declares it or its type differs, and must not be a list", async () => {
  await t.change({ values: { TILLS: 1 } })
  expect(await warningsOf(sites, 'a', { values: { TILLS: 2 } })).toBe('')
  expect(await warningsOf(sites, 'a', { values: { TILLS: '2' } })).toContain('it is a string')
  expect(await warningsOf(sites, 'a', { values: { TILS: 2 } })).toContain('declares this name')
  expect(await warningsOf(sites, 'a', { values: { TILLS: [2] } }).catch(String)).toContain(
    'text, a number or a boolean',
  )
})
