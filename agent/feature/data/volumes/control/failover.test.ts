import { afterEach, expect, test } from 'bun:test'
import { replicatedVolumes } from '../../../../../api/object/volume-kind.ts'
import { nodes } from '../../../../../api/schema/generated/resources.ts'
import { failureOf } from '../../../../../test/lab/failure.ts'
import { applyPromotion, planPromotion } from './manual-promotion.ts'
import { dataOnlyOn } from './node-removal.ts'
import { VolumeScene } from './test/scene.ts'

let scene: VolumeScene
afterEach(() => scene.stop())

test.each([
  ['copied', 70],
  ['mirrored', 15],
])('the %s volumes of a pod fail over together', async (mode, virtualSeconds) => {
  scene = await VolumeScene.start()
  await scene.addClass('auto', { mode, failover: 'auto' })
  await scene.run('auto', ['data', 'log'])
  await scene.killPrimary()
  await scene.pass(virtualSeconds)
  expect(await scene.podNode()).toBe('node-1')
  expect(await scene.events()).toContain('FailedOver: node-1 took over from node-0')
  expect(await scene.events()).not.toContain('FailoverBlocked')
  expect((await scene.volume()).status.lostWrites?.length ?? 0).toBe(Number(mode === 'copied'))
})

test('a copy beyond maxLoss is not promoted, even with the out-of-service taint', async () => {
  scene = await VolumeScene.start()
  await scene.addClass('auto', { failover: 'auto' })
  await scene.run('auto')
  scene.lagSeconds = 400
  await scene.killPrimary()
  await scene.pass(70)
  expect(await scene.events()).toContain('may lack 400 s of writes, and maxLoss is 300 s')
  expect(await scene.podNode()).toBe('node-0')
  await scene.patch(nodes, 'node-0', {
    spec: { taints: [{ key: 'node.kubernetes.io/out-of-service', effect: 'NoExecute' }] },
  })
  await scene.pass(3)
  expect((await scene.volume()).status.primary).toBe('node-0')
})

test('a protected volume without a mirror waits for a person', async () => {
  scene = await VolumeScene.start()
  await scene.setModes('node-1', ['copied'])
  await scene.run('skein-protected')
  await scene.killPrimary()
  await scene.pass(70)
  expect((await scene.volume()).status).toMatchObject({ primary: 'node-0', copies: ['node-1'] })
  expect(await scene.events()).toMatch(/FailoverBlocked: .*has no mirror.*skein volumes promote/)
})

test.each([
  ['auto', undefined, true],
  ['copied', true, undefined],
  ['skein-protected', true, undefined],
])('a stored volume with automatic failover in the class %s prefers a mirror: %p', async (name, prefers, allows) => {
  scene = await VolumeScene.start()
  await scene.addClass('auto', { failover: 'auto' })
  await scene.run(name)
  const spec = { prefersMirror: null, policy: { failover: 'auto', allowsLoss: null } }
  await scene.patch(replicatedVolumes, (await scene.volume()).metadata!.name!, { spec })
  await scene.pass(2)
  const { prefersMirror, policy } = (await scene.volume()).spec
  expect([prefersMirror, policy.allowsLoss]).toEqual([prefers, allows])
})

test('a cut line moves nothing', async () => {
  scene = await VolumeScene.start()
  await scene.addClass('auto', { failover: 'auto', copies: '2' })
  await scene.run('auto')
  scene.cluster.workers.dead.add('node-0').add('node-1')
  await scene.pass(150)
  expect((await scene.volume()).status).toMatchObject({ epoch: 1, copies: ['node-1', 'node-2'] })
  expect(await scene.events()).toContain('no neighbour confirms')
})

test('no writes are given up for a pod that can run nowhere else', async () => {
  scene = await VolumeScene.start()
  await scene.addClass('auto', { failover: 'auto' })
  await scene.run('auto', ['data'], { nodeSelector: { 'kubernetes.io/hostname': 'node-0' } })
  await scene.killPrimary()
  await scene.pass(70)
  expect(await scene.events()).toContain('may run the pod')
  expect((await scene.volume()).status.epoch).toBe(1)
})

test('by default a person promotes, and until then neither holder can be removed', async () => {
  scene = await VolumeScene.start()
  await scene.run('copied', ['data', 'log'])
  const onlyOn = async (node: string) => dataOnlyOn(node, [await scene.volume()], scene.holders)
  expect(await onlyOn('node-1')).toEqual([])
  await scene.killPrimary()
  await scene.pass(110)
  expect(await scene.events()).toContain('failover is manual')
  expect(await onlyOn('node-0')).toEqual(['the primary copy of PVC shop/data'])
  expect(await onlyOn('node-1')).toEqual(['the last reachable copy of PVC shop/data'])
  const { client } = scene.cluster
  const plan = await planPromotion(client, scene.holders, (await scene.volume()).metadata!.name!)
  expect(plan.volumes.map(({ loss }) => loss.kind)).toEqual(['since-copy', 'since-copy'])
  await applyPromotion(client, plan)
  expect((await scene.volume()).status.lostWrites).toMatchObject([{ from: 'node-0' }])
  await scene.pass(3)
  expect(await scene.podNode()).toBe('node-1')
  expect(await onlyOn('node-0')).toEqual([])
  expect(String(await failureOf(applyPromotion(client, plan)))).toContain('changed meanwhile')
})
