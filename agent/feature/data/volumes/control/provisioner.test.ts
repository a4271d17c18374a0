import { afterEach, expect, test } from 'bun:test'
import { replicatedVolumes } from '../../../../../api/object/volume-kind.ts'
import {
  customresourcedefinitions,
  nodes,
  persistentvolumeclaims,
  persistentvolumes,
} from '../../../../../api/schema/generated/resources.ts'
import { prepareForVolumes } from './prepare.ts'
import { gibibyte, VolumeScene } from './test/scene.ts'

let scene: VolumeScene
afterEach(() => scene.stop())

test('the first PVC installs the CRD, and gets a btrfs volume that can grow', async () => {
  scene = await VolumeScene.start()
  scene.isUpgraded = false
  expect((await scene.of(customresourcedefinitions).list()).items).toEqual([])
  await scene.run('copied')
  expect(await scene.podNode()).toBe('node-0')
  expect((await scene.volume()).status).toEqual({
    epoch: 1,
    primary: 'node-0',
    copies: ['node-1'],
    populated: true,
    capacityBytes: gibibyte,
  })

  await scene.patch(persistentvolumeclaims, 'data', { spec: { resources: { requests: { storage: '20Ti' } } } })
  await scene.pass(3)
  expect(await scene.events()).toContain('must be smaller than 16Ti')
  await scene.setRoom('node-1', 1)
  await scene.patch(persistentvolumeclaims, 'data', { spec: { resources: { requests: { storage: '3Gi' } } } })
  await scene.pass(3)
  expect(await scene.events()).toContain('needs 2560Mi more on node-1')
  await scene.setRoom('node-1', 10)
  await scene.pass(3)
  const { status, spec } = await scene.of(persistentvolumeclaims).get('data')
  expect(status?.capacity).toEqual({ storage: '3Gi' })
  expect(status?.conditions?.map(({ type }) => type)).not.toContain('Resizing')
  expect((await scene.of(persistentvolumes).get(spec!.volumeName!)).spec?.capacity).toEqual({ storage: '3Gi' })

  const idle = await scene.volume()
  await scene.cluster.changeLeader()
  await scene.pass(30)
  expect(await scene.volume()).toEqual(idle)
})

test('a pod goes where all its new volumes fit, and begins again if that node dies first', async () => {
  scene = await VolumeScene.start()
  await scene.setRoom('node-0', 0.1)
  scene.isStalled = true
  await scene.run('copied', ['data', 'log'])
  expect((await scene.volume()).status.primary).toBe('node-1')
  scene.cluster.workers.dead.add('node-1')
  scene.isStalled = false
  await scene.pass(90)
  expect(await scene.podNode()).toBe('node-2')
  expect((await scene.volume()).status.firstEpoch).toBe(2)
})

test('a new standby and a clone need room for the data, and the size reserves nothing', async () => {
  scene = await VolumeScene.start(['a', 'a', 'a'])
  for (const node of ['node-1', 'node-2']) await scene.setRoom(node, 0.5)
  await scene.run('mirrored')
  const { status } = await scene.volume()
  const [peer, spare] = status.mirror?.peer === 'node-1' ? ['node-1', 'node-2'] : ['node-2', 'node-1']
  expect([status.primary, status.mirror?.state]).toEqual(['node-0', 'current'])
  scene.usedBytes = 0.6 * gibibyte
  await scene.of(nodes).delete(peer)
  await scene.addClaim('clone', 'mirrored', { dataSource: { kind: 'PersistentVolumeClaim', name: 'data' } })
  const volumes = [{ name: 'clone', persistentVolumeClaim: { claimName: 'clone' } }]
  await scene.run('mirrored', [], { volumes, nodeSelector: { 'kubernetes.io/hostname': spare } }, 'reader')
  expect((await scene.volume()).status.mirror?.peer).not.toBe(spare)
  expect(await scene.events()).toMatch(/WaitForPodScheduled: .*enough free storage for 679Mi/)
  await scene.setRoom(spare, 0.7)
  await scene.pass(15)
  expect(
    (await scene.volume('clone'))?.status.primary === spare || (await scene.volume()).status.mirror?.peer === spare,
  ).toBe(true)
})

test('a btrfs volume is not placed on a node without btrfs', async () => {
  scene = await VolumeScene.start(['a', 'a', 'a'])
  scene.isUpgraded = false
  for (const node of ['node-0', 'node-1']) await scene.setRoom(node, 100, undefined, 'btrfs')
  await scene.run('copied')
  await scene.pass(10)
  expect((await scene.volume()).status).toMatchObject({ primary: 'node-2', copies: [] })
})

test('PVCs that cannot be served stay Pending and say why', async () => {
  scene = await VolumeScene.start()
  await scene.addClass('now', {}, { volumeBindingMode: 'Immediate' })
  await prepareForVolumes(scene.cluster.client, 'now')
  await scene.addClass('typo', { evry: '1m' })
  await scene.addClaim('fine', 'now', { resources: { requests: { storage: '1Ti' } } })
  await scene.addClaim('block', 'now', { volumeMode: 'Block' })
  await scene.addClaim('clone', 'now', { dataSource: { kind: 'PersistentVolumeClaim', name: 'absent' } })
  await scene.addClaim('typo', 'typo')
  await scene.pass(10)
  expect((await scene.of(replicatedVolumes).list()).items.map(({ spec }) => spec.claim.name)).toEqual(['fine'])
  for (const text of ['block volumes', 'absent', 'parameters[evry]: unknown'])
    expect(await scene.events()).toContain(text)
})

test.each([
  [['copied', 'mirrored'], { spec: { prefersMirror: true }, status: { copies: [], mirror: { peer: 'node-1' } } }],
  [['copied'], { spec: { mode: 'copied', policy: { everySeconds: 10 } }, status: { copies: ['node-1'] } }],
])('a new protected volume waits for its neighbour to publish the modes %j', async (modes, expected) => {
  scene = await VolumeScene.start(['a', 'a'])
  await scene.setModes('node-1', null)
  await scene.run('skein-protected')
  expect(await scene.podNode()).toBeUndefined()
  await scene.setModes('node-1', modes)
  await scene.pass(5)
  expect(await scene.volume()).toMatchObject(expected)
  expect((await scene.volume()).spec.policy.failover).toBe('auto')
  expect(await scene.podNode()).toBe('node-0')
})

test('a new protected volume waits for its mirror, but not for long', async () => {
  scene = await VolumeScene.start(['a', 'a'])
  scene.isMirrorBlocked = true
  await scene.run('skein-protected')
  expect(await scene.podNode()).toBeUndefined()
  await scene.pass(15)
  expect(await scene.podNode()).toBe('node-0')
  expect((await scene.volume()).status.mirror?.state).toBe('outdated')
})

test('nodes that may run release 0.6.0 get no new mirror', async () => {
  scene = await VolumeScene.start(['a', 'a'])
  scene.isUpgraded = false
  await scene.run('skein-protected')
  expect((await scene.volume()).status).toMatchObject({ copies: ['node-1'] })
  await scene.run('mirrored', ['log'], {}, 'logs')
  expect(await scene.events()).toContain('run skein upgrade confirm')
})
