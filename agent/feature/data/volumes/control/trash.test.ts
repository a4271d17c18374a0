import { afterEach, expect, test } from 'bun:test'
import { replicatedVolumes } from '../../../../../api/object/volume-kind.ts'
import {
  namespaces,
  persistentvolumeclaims,
  persistentvolumes,
  pods,
} from '../../../../../api/schema/generated/resources.ts'
import type { ReplicatedStore } from '../../../../../mesh/store/replicated/replicated.ts'
import type { TransactionHistory } from '../../../../../mesh/store/replicated/transaction-history.ts'
import { failureOf } from '../../../../../test/lab/failure.ts'
import { Permissions, rootUser } from '../../history/model/permissions.ts'
import { reverse } from '../../history/reversal/reversal.ts'
import { MemoryPast } from '../../history/test/memory-past.ts'
import { dataOnlyOn } from './node-removal.ts'
import { VolumeScene } from './test/scene.ts'
import { purgeVolume, undeleteVolume } from './trash.ts'
import { undeleteWith } from './undelete.ts'

let scene: VolumeScene
afterEach(() => scene.stop())

async function startWithVolume(reclaimPolicy = 'Delete'): Promise<string> {
  await scene.addClass('now', {}, { volumeBindingMode: 'Immediate', reclaimPolicy })
  await scene.addClaim('data', 'now')
  await scene.pass(10)
  return (await scene.volume()).metadata!.name!
}

async function deleteClaim(name = 'data'): Promise<void> {
  await scene.of(persistentvolumeclaims).delete(name)
  await scene.pass(3)
}

async function expectBound(claim: string, volumeName: string): Promise<void> {
  await scene.pass(3)
  expect(await scene.of(persistentvolumeclaims).get(claim)).toMatchObject({
    spec: { volumeName },
    status: { phase: 'Bound' },
  })
  expect((await scene.volume(claim)).status.trashedAt).toBeUndefined()
}

test('a deleted volume can be undeleted, and expires unless it has snapshots', async () => {
  scene = await VolumeScene.start()
  const name = await startWithVolume()
  const { client } = scene.cluster
  expect(String(await failureOf(purgeVolume(client, name)))).toContain('still exists')
  await deleteClaim()
  expect(await undeleteVolume(client, name)).toBe('shop/data')
  await expectBound('data', name)
  await deleteClaim()
  // As if the clock had jumped ahead. The age is that of an earlier deletion.
  const trashedAt = '2001-01-01T00:00:00Z'
  const week = { trashedAt: '2000-01-01T00:00:00Z', seconds: 7 * 86_400 }
  await scene.patch(replicatedVolumes, name, { status: { trashedAt, trashAge: week } })
  await scene.pass(3)
  expect((await scene.volume()).status.purged).toBeUndefined()
  await scene.patch(replicatedVolumes, name, { status: { trashAge: { trashedAt }, snapshots: [{ name: 'user-1' }] } })
  await scene.pass(3)
  expect(String(await failureOf(purgeVolume(client, name)))).toContain('VolumeSnapshots')
  await scene.patch(replicatedVolumes, name, { status: { snapshots: null } })
  await scene.pass(3)
  expect(await scene.volume()).toBeUndefined()
})

test('an undeleted volume keeps its class, although the waiting PVC has another', async () => {
  scene = await VolumeScene.start()
  const name = await startWithVolume()
  const { spec } = await scene.of(persistentvolumeclaims).get('data')
  await deleteClaim()
  await scene
    .of(persistentvolumeclaims)
    .create({ metadata: { name: 'data' }, spec: { ...spec, storageClassName: 'local-path' } })
  await undeleteVolume(scene.cluster.client, name)
  await expectBound('data', name)
  expect((await scene.of(persistentvolumes).get(name)).spec!.storageClassName).toBe('now')
})

test('with Retain the data outlives the PVC and the PV, until it is purged', async () => {
  scene = await VolumeScene.start()
  const name = await startWithVolume('Retain')
  const remove = async (claim: string) => {
    await deleteClaim(claim)
    await scene.of(persistentvolumes).delete(name)
    await scene.pass(3)
    expect((await scene.volume(claim)).status.trashedAt).toBeUndefined()
  }
  await remove('data')
  await undeleteVolume(scene.cluster.client, name, 'shop/other')
  await expectBound('other', name)
  await remove('other')
  await purgeVolume(scene.cluster.client, name)
  await scene.pass(3)
  expect(await scene.volume('other')).toBeUndefined()
})

test('undo brings back the data of a PVC and of a namespace, and never writes an earlier Volume', async () => {
  scene = await VolumeScene.start()
  const { store, api, client } = scene.cluster
  const recorded = new MemoryPast(store)
  const past = recorded as unknown as TransactionHistory
  const inquiry = {
    past,
    registry: api.registry,
    undeleteReplicated: undeleteWith(client),
    rights: new Permissions(rootUser, store),
    store: Object.assign(store, { past }) as unknown as ReplicatedStore,
  }
  const doAndUndo = async (write: () => Promise<unknown>) => {
    const from = recorded.operations.length
    await write()
    const { revision } = recorded.operations.slice(from).find(({ author }) => author.user === 'alice')!
    await scene.pass(20)
    return reverse(inquiry, { revision }, { dryRun: false })
  }
  await scene.patch(namespaces, 'shop', { metadata: { labels: { recorded: 'yes' } } })
  const name = await startWithVolume()
  await doAndUndo(deleteClaim)
  await expectBound('data', name)
  await doAndUndo(() => scene.of(namespaces).delete('shop'))
  await expectBound('data', name)
  const edit = () =>
    scene.patch(replicatedVolumes, name, { spec: { policy: { everySeconds: 5 } }, status: { epoch: 2 } })
  expect(String(await failureOf(doAndUndo(edit)))).toContain('cannot be undone')

  await scene.of(namespaces).delete('shop')
  await scene.pass(20)
  await scene.of(namespaces).create({ metadata: { name: 'shop' } })
  expect(String(await failureOf(undeleteVolume(client, name)))).toContain('may belong to someone else')
})

test('a scratch volume skips the trash, unless its PVC was detached from the pod', async () => {
  scene = await VolumeScene.start()
  await scene.addClass('now', {}, { volumeBindingMode: 'Immediate' })
  const pod = await scene
    .of(pods)
    .create({ metadata: { name: 'job' }, spec: { containers: [{ name: 'c', image: 'i' }] } })
  const ownerReferences = [{ apiVersion: 'v1', kind: 'Pod', name: 'job', uid: pod.metadata!.uid!, controller: true }]
  const spec = { storageClassName: 'now', accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } }
  const names = ['job-scratch', 'job-kept', 'data-job']
  for (const name of names) await scene.of(persistentvolumeclaims).create({ metadata: { name, ownerReferences }, spec })
  await scene.pass(10)
  await scene.patch(persistentvolumeclaims, 'job-kept', { metadata: { ownerReferences: null } })
  await scene.pass(3)
  for (const name of names) await deleteClaim(name)
  const kept = (await scene.of(replicatedVolumes).list()).items.filter(
    ({ status }) => status.trashedAt && !status.purged,
  )
  expect(kept.map(({ spec }) => spec.claim.name).sort()).toEqual(['data-job', 'job-kept'])
})

test('a volume that a pod uses is neither trashed nor purged, even without the finalizers of its PVC and PV', async () => {
  scene = await VolumeScene.start()
  const name = await startWithVolume()
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }]
  await scene.of(pods).create({ metadata: { name: 'db' }, spec: { containers: [{ name: 'c', image: 'i' }], volumes } })
  await scene.pass(10)
  await deleteClaim()
  await scene.patch(persistentvolumeclaims, 'data', { metadata: { finalizers: null } })
  await scene.pass(3)
  expect((await scene.volume()).status.trashedAt).toBeUndefined()
  await scene.of(persistentvolumes).delete(name)
  await scene.patch(persistentvolumes, name, { metadata: { finalizers: null } })
  await scene.pass(3)
  expect(String(await failureOf(purgeVolume(scene.cluster.client, name)))).toContain('the pod shop/db still uses it')
})

test('a node with the only complete image of a deleted volume cannot leave until that is purged', async () => {
  scene = await VolumeScene.start()
  await scene.addClass('now', { mode: 'mirrored' }, { volumeBindingMode: 'Immediate' })
  await scene.addClaim('data', 'now')
  await scene.pass(10)
  await deleteClaim()
  const { metadata, status } = await scene.volume()
  const [primary, standby] = [status.primary, status.mirror!.peer]
  const onlyOn = async (node: string, isForced = false) =>
    dataOnlyOn(node, [await scene.volume()], scene.holders, isForced)
  const refusal = [expect.stringContaining('the only complete image of the deleted PVC shop/data')]
  expect([await onlyOn(primary), await onlyOn(standby)]).toEqual([[], []])
  scene.cluster.workers.dead.add(primary)
  expect(await onlyOn(standby)).toEqual(refusal)
  scene.cluster.workers.dead.clear()
  await scene.patch(replicatedVolumes, metadata!.name!, { status: { mirror: { state: 'outdated' } } })
  scene.isMirrorBlocked = true
  expect([await onlyOn(primary), await onlyOn(standby), await onlyOn(primary, true)]).toEqual([refusal, [], []])
  await purgeVolume(scene.cluster.client, metadata!.name!)
  expect(await onlyOn(primary)).toEqual([])
})
