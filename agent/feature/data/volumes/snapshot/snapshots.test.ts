import { afterEach, beforeEach, expect, test } from 'bun:test'
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import {
  replicatedVolumes,
  siteOwnerAnnotation,
  type UserSnapshot,
  volumeDriver,
} from '../../../../../api/object/volume-kind.ts'
import {
  customresourcedefinitions,
  deployments,
  namespaces,
  persistentvolumeclaims,
  persistentvolumes,
} from '../../../../../api/schema/generated/resources.ts'
import { claim } from '../../../../../test/lab/script-pod.ts'
import { SimulatedCluster } from '../../../../control/test/cluster.ts'
import { VirtualTime } from '../../../../control/test/virtual-time.ts'
import { volumeCrd } from '../control/crd.ts'
import { persistentVolumeFor, volumeFor } from '../control/objects.ts'
import { maxSnapshotsPerVolume } from './content.ts'
import { controllers } from './controllers.ts'
import { resolveDataSource } from './data-source.ts'
import { installSnapshotApi } from './install.ts'
import { snapshotClasses, snapshotContents, snapshotGroup, type VolumeSnapshot, volumeSnapshots } from './kinds.ts'

// The controllers are loaded on demand, and virtual time would not wait for that.
await Promise.all([import('./binding-controller.ts'), import('./content-controller.ts')])

let time: VirtualTime
let cluster: SimulatedCluster
const of = <T extends KubernetesObject>(ref: ResourceRef<T>, namespace = 'shop') =>
  cluster.client.resource(ref, ref.namespaced ? namespace : undefined)
const settle = () => new Promise((resolve) => setTimeout(resolve, 3000))
const entries = async () => (await of(replicatedVolumes).get('pv')).status.snapshots ?? []
const contents = async () => (await of(snapshotContents).list()).items
const statusOf = async (name: string, namespace?: string) => (await of(volumeSnapshots, namespace).get(name)).status
const dataSource = { apiGroup: snapshotGroup, kind: 'VolumeSnapshot', name: 'first' }
const resolve = (namespace: string, more: object = {}) =>
  resolveDataSource(cluster.client, { ...claim('new', { dataSource, ...more }), metadata: { namespace } })

async function setEntries(snapshots: UserSnapshot[]): Promise<void> {
  await of(replicatedVolumes).patch('pv', { status: { snapshots } }, { type: 'merge' })
  await settle()
}

async function add(
  name: string,
  source: VolumeSnapshot['spec']['source'] = { persistentVolumeClaimName: 'data' },
  namespace?: string,
): Promise<void> {
  await of(volumeSnapshots, namespace).create({ metadata: { name }, spec: { source } })
  await settle()
}

/** Does the part of the primary. */
async function take(): Promise<void> {
  const facts = { node: 'node-0', takenAt: '2030-01-31T10:00:00.000Z', sizeBytes: 2 ** 30 }
  await setEntries((await entries()).map(({ name }) => ({ name, ...facts })))
}

async function remove(ref: ResourceRef, name: string, namespace?: string): Promise<void> {
  await of(ref, namespace).delete(name)
  await settle()
}

const addContent = (source: object, namespace: string) =>
  of(snapshotContents).create({
    metadata: { name: 'imported' },
    spec: { driver: volumeDriver, deletionPolicy: 'Delete', source, volumeSnapshotRef: { namespace, name: 'first' } },
  })

beforeEach(async () => {
  time = new VirtualTime(1)
  cluster = await SimulatedCluster.start({ nodes: 1, clock: time, featureControllers: controllers })
  for (const name of ['shop', 'other']) await of(namespaces).create({ metadata: { name } })
  await of(customresourcedefinitions).create(volumeCrd)
  await installSnapshotApi(cluster.client)
  await settle()
  const data = await of(persistentvolumeclaims).create(claim('data', { volumeName: 'pv' }))
  const volume = await of(replicatedVolumes).create(volumeFor(data, { provisioner: volumeDriver }, 'pv', 'node-0'))
  await of(persistentvolumes).create(persistentVolumeFor(data, volume))
})

afterEach(async () => {
  await cluster.stop()
  time.restore()
})

test('a change of the volume does not rewrite a content that is ready', async () => {
  await add('first')
  await take()
  const before = await contents()
  await of(replicatedVolumes).patch('pv', { metadata: { labels: { changed: 'yes' } } }, { type: 'merge' })
  await settle()
  expect(before[0]!.status?.readyToUse).toBe(true)
  expect(await contents()).toEqual(before)
})

test('a snapshot outlives its PVC, serves only its namespace, and is deleted when no PVC waits for it', async () => {
  expect(await installSnapshotApi(cluster.client)).toEqual([])
  await add('first')
  expect(await resolve('shop')).toEqual({ waiting: 'the VolumeSnapshot first is not ready' })
  await take()
  await remove(persistentvolumeclaims, 'data')
  const status = await statusOf('first')
  expect(status).toMatchObject({ readyToUse: true, restoreSize: '1Gi', creationTime: '2030-01-31T10:00:00Z' })
  expect(await resolve('shop')).toEqual({
    source: { kind: 'snapshot', volume: 'pv', snapshot: (await entries())[0]!.name },
  })
  expect(await resolve('shop', { resources: { requests: { storage: '1Mi' } } })).toEqual({
    waiting: expect.stringContaining('at least 1024Mi'),
  })

  await add('first', { volumeSnapshotContentName: status!.boundVolumeSnapshotContentName }, 'other')
  expect((await statusOf('first', 'other'))?.error?.message).toContain('belongs to another')
  expect(await resolve('other')).toHaveProperty('waiting')
  await remove(volumeSnapshots, 'first', 'other')
  await of(persistentvolumeclaims, 'other').create(claim('data', { volumeName: 'pv' }))
  await add('second', undefined, 'other')
  expect((await statusOf('second', 'other'))?.error?.message).toContain('not bound')

  await of(persistentvolumeclaims).create(claim('new', { dataSource }))
  await remove(volumeSnapshots, 'first')
  expect(await entries()).toHaveLength(1)
  await remove(persistentvolumeclaims, 'new')
  expect([await entries(), await contents(), (await of(volumeSnapshots).list()).items]).toEqual([[], [], []])
})

test('retained data can be imported by its handle', async () => {
  await of(snapshotClasses).patch('skein', { deletionPolicy: 'Retain' }, { type: 'merge' })
  await add('first')
  await take()
  await remove(volumeSnapshots, 'first')
  const [retained] = await contents()
  await remove(snapshotContents, retained!.metadata!.name!)
  await add('first', { volumeSnapshotContentName: 'imported' }, 'other')
  await addContent({ snapshotHandle: retained!.status!.snapshotHandle }, 'other')
  await settle()
  expect(await statusOf('first', 'other')).toMatchObject({ readyToUse: true })
  await remove(volumeSnapshots, 'first', 'other')
  expect([await entries(), await contents()]).toEqual([[], []])
})

test('a snapshot waits at the limit, and a lost snapshot is not taken again', async () => {
  await setEntries(Array.from({ length: maxSnapshotsPerVolume }, (_, index) => ({ name: `user-${index}` })))
  await add('first')
  expect((await statusOf('first'))?.error?.message).toContain('at most 32 snapshots')
  await setEntries([])
  await take()
  expect((await statusOf('first'))?.error).toBeUndefined()
  await setEntries([])
  expect(await statusOf('first')).toMatchObject({ readyToUse: false })
  expect(await entries()).toEqual([])
})

test("Kubernetes' snapshot controller keeps its part", async () => {
  const labels = { app: 'controller' }
  const template = { metadata: { labels }, spec: { containers: [{ name: 'main', image: 'snapshot-controller:v8' }] } }
  await of(deployments, 'kube-system').create({
    metadata: { name: 'controller' },
    spec: { selector: { matchLabels: labels }, template },
  })
  await settle()
  await add('first')
  expect(await contents()).toEqual([])
  await addContent({ volumeHandle: 'pv' }, 'shop')
  await settle()
  await take()
  expect(await contents()).toMatchObject([{ status: { readyToUse: true } }])
})

test('a namespace above its share of a nearly full site log gets no further snapshot', async () => {
  const { apiVersion, kind, spec, status } = await of(replicatedVolumes).get('pv')
  const annotations = { [siteOwnerAnnotation]: '{"site":"a","generation":1,"version":1}' }
  await of(replicatedVolumes).patch('pv', { metadata: { annotations } }, { type: 'merge' })
  const snapshots = Array.from({ length: 8000 }, () => ({ name: 'user-1' }))
  const metadata = { name: 'many', annotations }
  await of(replicatedVolumes).create({ apiVersion, kind, metadata, spec, status: { ...status, snapshots } })
  await add('first')
  expect((await statusOf('first'))?.error?.message).toContain('has used its share')
  expect(await entries()).toEqual([])
})
