import { afterEach, expect, test } from 'bun:test'
import { capabilitiesAnnotation } from '../../../../../api/object/capabilities.ts'
import { replicatedVolumes } from '../../../../../api/object/volume-kind.ts'
import { nodes, pods, statefulsets } from '../../../../../api/schema/generated/resources.ts'
import { silentLogger } from '../../../../../mesh/logger/logger.ts'
import { startBranchControl } from '../../../../control/branch-control.ts'
import { VolumeScene } from './test/scene.ts'

let scene: VolumeScene
afterEach(() => scene.stop())

test.each(['copied', 'mirrored'])(
  'a drain takes the %s volumes of a pod to the neighbour, but not to another site',
  async (mode) => {
    scene = await VolumeScene.start()
    await scene.run(mode, ['data', 'log'])
    await scene.drain('node-0')
    expect(await scene.podNode()).toBe('node-1')
    const [data, log] = [(await scene.volume()).status, (await scene.volume('log')).status]
    for (const status of [data, log])
      expect([status.epoch, status.primary, status.requested]).toEqual([2, 'node-1', undefined])
    await scene.drain('node-1')
    expect(await scene.podNode()).toBeUndefined()
  },
)

test.each([
  ['copied', 'b'],
  ['mirrored', 'a'],
])('a %s volume follows a node selector to a node without a copy', async (mode, site) => {
  scene = await VolumeScene.start(['a', 'a', site])
  await scene.run(mode)
  await scene.patch(statefulsets, 'db', {
    spec: { template: { spec: { nodeSelector: { 'kubernetes.io/hostname': 'node-2' } } } },
  })
  await scene.pass(10)
  expect(await scene.podNode()).toBe('node-2')
  expect((await scene.volume()).status.retiring).toHaveLength(1)
})

test('an uncordon cancels a slow handover, and an unused volume leaves a cordoned node', async () => {
  scene = await VolumeScene.start()
  await scene.run('copied')
  scene.isStalled = true
  await scene.drain('node-0')
  expect((await scene.volume()).status.handover).toEqual({ to: 'node-1' })
  await scene.patch(nodes, 'node-0', { spec: { unschedulable: false } })
  await scene.pass(15)
  expect(await scene.podNode()).toBe('node-0')
  scene.isStalled = false
  await scene.patch(nodes, 'node-0', { spec: { unschedulable: true } })
  await scene.pass(3)
  expect((await scene.volume()).status).toMatchObject({ epoch: 2, primary: 'node-0' })
  await scene.of(statefulsets).delete('db')
  await scene.pass(3)
  expect((await scene.volume()).status).toMatchObject({ epoch: 3, primary: 'node-1' })
})

test('the handover of a drain begins while the evicted pod is still stopping', async () => {
  scene = await VolumeScene.start()
  await scene.run('mirrored')
  scene.isStalled = true
  await scene.patch(pods, 'db-0', { metadata: { finalizers: ['example.com/slow-stop'] } })
  await scene.patch(nodes, 'node-0', { spec: { unschedulable: true } })
  await scene.pass(3)
  expect((await scene.volume()).status.handover).toBeUndefined()
  await scene.drain('node-0')
  expect([await scene.podNode(), (await scene.volume()).status.handover]).toEqual(['node-0', { to: 'node-1' }])
})

const setHolder = (node: string, state: string) =>
  scene.patch(nodes, node, { metadata: { annotations: { [capabilitiesAnnotation]: `volume-holder=${state}` } } })

test('a drain passes over a copy whose volume holder is down', async () => {
  scene = await VolumeScene.start(['a', 'a', 'a'])
  await scene.run('copied')
  await setHolder('node-1', 'failed')
  await scene.drain('node-0')
  expect(await scene.podNode()).toBe('node-2')
})

test("a handover is cancelled when its target's volume holder fails, and repeated when it runs again", async () => {
  scene = await VolumeScene.start()
  await scene.run('copied')
  scene.isStalled = true
  await scene.drain('node-0')
  await setHolder('node-1', 'failed')
  await scene.pass(3)
  expect((await scene.volume()).status.handover).toBeUndefined()
  scene.isStalled = false
  await setHolder('node-1', 'ok')
  await scene.pass(15)
  expect(await scene.podNode()).toBe('node-1')
})

test('a pod with spec.nodeName pulls its volume', async () => {
  scene = await VolumeScene.start()
  await scene.addClass('now', {}, { volumeBindingMode: 'Immediate' })
  await scene.run('now', ['data'], { nodeName: 'node-2', containers: [{ name: 'pend', image: 'db' }] })
  expect((await scene.volume()).status.primary).toBe('node-2')
})

test("a cut-off site's scheduler uses the primary and changes no Volume", async () => {
  scene = await VolumeScene.start()
  await scene.run('copied')
  await scene.drain('node-0')
  await scene.patch(nodes, 'node-0', { spec: { unschedulable: false } })
  const { nodeName: _, ...spec } = (await scene.of(pods).get('db-0')).spec!
  await scene.of(statefulsets).delete('db')
  await scene.pass(3)
  const { cluster, time: clock } = scene
  await cluster.control.stop()
  const members = () => new Set(['node-0', 'node-1'])
  cluster.control = startBranchControl({ client: cluster.client, clock, log: silentLogger, site: 'a', members })
  const before = await scene.volume()
  for (const expected of ['node-1', undefined]) {
    await scene.of(pods).create({ metadata: { name: 'db-0' }, spec })
    await scene.pass(3)
    expect(await scene.podNode()).toBe(expected)
    await scene.drain('node-1')
  }
  expect(await scene.volume()).toEqual(before)
})

test('the copies of a pod become mirrors only if all of them can', async () => {
  scene = await VolumeScene.start()
  await scene.run('copied', ['data', 'log'])
  const report = async (claim: string, readiness: string) => {
    const status = { mirrorReadiness: { 'node-0': 'ready', 'node-1': readiness } }
    await scene.patch(replicatedVolumes, (await scene.volume(claim)).metadata!.name!, {
      spec: { prefersMirror: true },
      status,
    })
    await scene.pass(2)
    return [await scene.volume(), await scene.volume('log')].map(({ status }) => status.mirror?.peer)
  }
  await report('data', 'no-room')
  expect(await report('log', 'ready')).toEqual([undefined, undefined])
  expect(await report('data', 'ready')).toEqual(['node-1', 'node-1'])
})
