import { afterEach, expect, test } from 'bun:test'
import { replicatedVolumes, sharedAnnotation } from '../../../../../api/object/volume-kind.ts'
import {
  deployments,
  nodes,
  persistentvolumeclaims,
  persistentvolumes,
  pods,
  storageclasses,
} from '../../../../../api/schema/generated/resources.ts'
import { persistentVolumeFor, volumeFor } from './objects.ts'
import { VolumeScene } from './test/scene.ts'

let scene: VolumeScene
afterEach(() => scene.stop())

/** `node-2` lacks NFS, and `node-3` is in another site. */
async function start(): Promise<void> {
  scene = await VolumeScene.start(['a', 'a', 'a', 'b'])
  for (const index of [0, 1, 3]) await scene.setRoom(`node-${index}`, 100 - index, true)
  await scene.addClass('auto', { mode: 'mirrored' }, { allowedTopologies: [onFirstNode] })
  await scene.addClaim('data', 'auto', { accessModes: ['ReadWriteMany'] })
}

const onFirstNode = { matchLabelExpressions: [{ key: 'kubernetes.io/hostname', values: ['node-0'] }] }

async function deploy(): Promise<void> {
  const labels = { app: 'web' }
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }]
  const template = { metadata: { labels }, spec: { containers: [{ name: 'web', image: 'web' }], volumes } }
  const spec = { replicas: 4, selector: { matchLabels: labels }, template }
  await scene.of(deployments).create({ metadata: { name: 'web' }, spec })
  await scene.pass(20)
}

async function hosts(): Promise<string[]> {
  const { items } = await scene.of(pods).list()
  return [...new Set(items.map(({ spec }) => spec!.nodeName ?? 'none'))].sort()
}

async function restartAfter(seconds: number): Promise<void> {
  for (const replicas of [0, 4]) {
    await scene.patch(deployments, 'web', { spec: { replicas } })
    await scene.pass(seconds)
  }
}

test('the pods of a new volume spread over its site, and a failover replaces only those of the dead node', async () => {
  await start()
  await deploy()
  expect(await hosts()).toEqual(['node-0', 'node-1'])
  const survivors = (await scene.of(pods).list({ fieldSelector: 'spec.nodeName=node-1' })).items
  await scene.killPrimary()
  await scene.pass(20)
  expect((await scene.volume()).status.primary).toBe('node-1')
  expect(await hosts()).toEqual(['node-1'])
  for (const { metadata } of survivors) await scene.of(pods).get(metadata!.name!)
})

test('a drain moves the volume, and a cordon does not', async () => {
  await start()
  await deploy()
  await scene.patch(nodes, 'node-0', { spec: { unschedulable: true } })
  await scene.pass(5)
  expect((await scene.volume()).status.primary).toBe('node-0')
  for (const { metadata } of (await scene.of(pods).list({ fieldSelector: 'spec.nodeName=node-0' })).items)
    await scene.of(pods).delete(metadata!.name!)
  await scene.pass(5)
  expect((await scene.volume()).status.primary).toBe('node-1')
  expect(await hosts()).toEqual(['node-1'])
})

test('on a primary without NFS a volume stays on one node, and is shared only when its pods have stopped', async () => {
  await start()
  await scene.setRoom('node-0', 100)
  await deploy()
  expect(await scene.events()).toContain('run on the same node: node-0 does not support shared volumes')
  await scene.setRoom('node-0', 100, true)
  await scene.pass(70)
  expect([(await scene.volume()).spec.share, await hosts()]).toEqual([undefined, ['node-0']])
  await restartAfter(10)
  expect(await hosts()).toEqual(['node-0', 'node-1'])
})

test('a volume that declines is shared on request', async () => {
  await start()
  const wish = (value: string) =>
    scene.patch(persistentvolumeclaims, 'data', { metadata: { annotations: { [sharedAnnotation]: value } } })
  await wish('false')
  await deploy()
  await restartAfter(10)
  expect(await hosts()).toEqual(['node-0'])
  await wish('true')
  await restartAfter(10)
  expect(await hosts()).toEqual(['node-0', 'node-1'])
})

test.each([
  ['stays on one node', {}, undefined],
  ['is shared on request, after its conversion', { [sharedAnnotation]: 'true' }, { slot: 1 }],
])('a converted volume %s', async (_, annotations, share) => {
  await start()
  await deploy()
  await scene.addClaim('old', 'auto', { accessModes: ['ReadWriteMany'], volumeName: 'pvc-old' })
  await scene.patch(persistentvolumeclaims, 'old', { metadata: { annotations } })
  const claim = await scene.of(persistentvolumeclaims).get('old')
  const storageClass = await scene.of(storageclasses).get('auto')
  const volume = volumeFor(claim, storageClass, 'pvc-old', 'node-0', { kind: 'folder', path: '/storage/pvc-old' })
  await scene.of(replicatedVolumes).create({ ...volume, status: { ...volume.status, provisioning: true } })
  await scene.pass(5)
  expect((await scene.volume('old')).spec.share).toBeUndefined()
  await scene.of(persistentvolumes).create(persistentVolumeFor(claim, volume))
  await scene.pass(5)
  expect((await scene.volume('old')).spec.share).toEqual(share)
})

test('a pod that names its node does not keep a new PVC from being bound', async () => {
  await start()
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }]
  const spec = { nodeName: 'node-1', containers: [{ name: 'tool', image: 'tool' }], volumes }
  await scene.of(pods).create({ metadata: { name: 'tool' }, spec })
  await deploy()
  expect((await scene.of(persistentvolumeclaims).get('data')).status?.phase).toBe('Bound')
  expect((await scene.volume()).spec.share).toEqual({ slot: 0 })
})
