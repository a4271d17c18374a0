import { afterEach, expect, test } from 'bun:test'
import { edgeLabel } from '../../../../api/object/edge-node.ts'
import { deployments, nodes, pods } from '../../../../api/schema/generated/resources.ts'
import { FailoverScene } from './test/failover-scene.ts'

let scene: FailoverScene
afterEach(() => scene.stop())

const unreachable = { key: 'node.kubernetes.io/unreachable', operator: 'Exists', effect: 'NoExecute' }

test("a dead node's pod is replaced in its site, despite Recreate and anti-affinity by site", async () => {
  scene = await FailoverScene.start({ enabled: 'true' })
  const term = { topologyKey: 'skein.local/site', labelSelector: { matchLabels: { app: 'web' } } }
  await scene.deploy('default', 'web', 'shop-1', {
    affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } },
  })
  await scene.deploy('default', 'busy', 'shop-2', {
    containers: [{ name: 'main', image: 'a', resources: { requests: { cpu: '40' } } }],
  })
  await scene.deploy('default', 'patient', 'shop-1', { tolerations: [{ ...unreachable, tolerationSeconds: 300 }] })
  await scene.deploy('default', 'pinned', 'shop-1', { nodeName: 'shop-1' })
  await scene.kill('shop-1', 'shop-2')
  expect(await scene.verdicts()).toEqual({ 'shop-1': 'dead' })
  expect(await scene.places()).toEqual({ web: 'shop-2', busy: 'shop-2', patient: 'shop-1', pinned: 'shop-1' })
  expect(scene.evicted()).toEqual(['web'])
  expect(await scene.givenUp()).toEqual({ 'shop-1': 1 })
  await scene.cluster.changeLeader()
  await scene.pass(305)
  expect(await scene.verdicts()).toEqual({ 'shop-1': 'dead' })
  expect(scene.evicted()).toContain('patient')
  // The report is still there.
  scene.cluster.workers.revive('shop-1')
  await scene.pass(15)
  expect([await scene.verdicts(), await scene.givenUp()]).toEqual([{}, {}])
})

test('a pod that was deleted by force before the verdict is listed as given up', async () => {
  scene = await FailoverScene.start()
  await scene.deploy('default', 'web', 'shop-1')
  scene.silence('shop-1')
  const podsOfDefault = scene.cluster.client.resource(pods, 'default')
  await podsOfDefault.delete((await podsOfDefault.list()).items[0]!.metadata!.name!, { gracePeriodSeconds: 0 })
  await scene.kill('shop-1', 'shop-2')
  expect(await scene.givenUp()).toEqual({ 'shop-1': 1 })
})

test('a Recreate does not wait for a pod that was terminating when its node died', async () => {
  scene = await FailoverScene.start({ enabled: 'true' })
  await scene.deploy('default', 'web', 'shop-1')
  scene.silence('shop-1')
  const spec = { template: { metadata: { annotations: { version: '2' } } } }
  await scene.cluster.client.resource(deployments, 'default').patch('web', { spec }, { type: 'merge' })
  await scene.kill('shop-1', 'shop-2')
  expect((await scene.places()).web).toBeDefined()
})

test('an upgraded cluster fails over only in autonomous namespaces, until it is enabled', async () => {
  scene = await FailoverScene.start()
  await scene.deploy('default', 'web', 'shop-1')
  await scene.deploy('autonomous', 'till', 'shop-1')
  await scene.kill('shop-1', 'shop-2')
  expect(scene.evicted()).toEqual(['till'])
  await scene.configure({ enabled: 'true' })
  await scene.pass(1)
  expect(scene.evicted()).toEqual(['till', 'web'])
})

test('autonomous pods outlast a cut, a stale report, a new leader and a staggered return', async () => {
  scene = await FailoverScene.start({ enabled: 'true' })
  await scene.deploy('default', 'web', 'shop-1')
  await scene.deploy('autonomous', 'till', 'shop-1')
  await scene.deploy('autonomous', 'hasty', 'shop-1', { tolerations: [{ ...unreachable, tolerationSeconds: 10 }] })
  await scene.report('shop-2', 'shop-1')
  await scene.pass(2)
  scene.silence('shop-1', 'shop-2')
  await scene.pass(400)
  await scene.cluster.changeLeader()
  expect(await scene.verdicts()).toEqual({ 'shop-1': 'cut-off', 'shop-2': 'cut-off' })
  scene.cluster.workers.revive('shop-2')
  await scene.pass(15)
  await scene.report('shop-2')
  await scene.pass(60)
  expect(await scene.verdicts()).toEqual({ 'shop-1': 'cut-off' })
  expect(scene.evicted()).toEqual(['hasty', 'web'])
  scene.cluster.workers.revive('shop-1')
  await scene.pass(15)
  expect(await scene.verdicts()).toEqual({})
  expect(scene.evicted()).toEqual(['hasty', 'web'])
})

test('an edge node that does not return with its site loses its pods, but not at once', async () => {
  scene = await FailoverScene.start({ enabled: 'true' })
  const labels = { [edgeLabel]: 'true' }
  await scene.cluster.client.resource(nodes).patch('shop-1', { metadata: { labels } }, { type: 'merge' })
  await scene.deploy('autonomous', 'till', 'shop-1')
  scene.silence('shop-1', 'shop-2')
  await scene.pass(400)
  scene.cluster.workers.revive('shop-2')
  await scene.pass(80)
  expect([await scene.verdicts(), scene.evicted()]).toEqual([{}, []])
  await scene.pass(300)
  expect(scene.evicted()).toEqual(['till'])
})

test.each([{ lost: true }, { lostAfter: '1m' }])('a Site with %j loses its pods', async (spec) => {
  scene = await FailoverScene.start()
  await scene.deploy('autonomous', 'till', 'kiosk-1')
  scene.silence('kiosk-1')
  await scene.pass(60)
  expect(scene.evicted()).toEqual([])
  const site = await scene.createSite('kiosk', spec)
  await scene.pass(60)
  expect(await scene.verdicts()).toEqual({ 'kiosk-1': 'lost' })
  expect(scene.evicted()).toEqual(['till'])
  scene.cluster.workers.revive('kiosk-1')
  await scene.pass(15)
  expect(await scene.verdicts()).toEqual({})
  expect((await site()).spec?.lost).toBeUndefined()
})

test('the toleration for lone nodes applies neither to nodes with neighbours nor to autonomous pods', async () => {
  scene = await FailoverScene.start({ enabled: 'true', loneNodeToleration: '10s' })
  await scene.deploy('default', 'lone', 'kiosk-1')
  await scene.deploy('autonomous', 'till', 'kiosk-1')
  await scene.deploy('default', 'web', 'shop-1')
  scene.silence('kiosk-1', 'shop-1')
  await scene.pass(90)
  expect(await scene.verdicts()).toEqual({ 'kiosk-1': 'cut-off' })
  expect(scene.evicted()).toEqual(['lone'])
})

test("a branch evicts only the autonomous pods of its own site's dead nodes", async () => {
  scene = await FailoverScene.start({ enabled: 'true', loneNodeToleration: '0s' })
  await scene.deploy('default', 'web', 'shop-1')
  await scene.deploy('autonomous', 'till', 'shop-1')
  await scene.deploy('autonomous', 'away', 'kiosk-1')
  await scene.becomeBranch({ site: 'shop', members: () => new Set(['shop-2']) })
  scene.silence('shop-1', 'kiosk-1', 'office-1')
  expect(await scene.verdicts()).toEqual({ 'shop-1': 'cut-off', 'kiosk-1': 'cut-off', 'office-1': 'cut-off' })
  await scene.report('shop-2', 'kiosk-1', 'shop-1')
  await scene.pass(400)
  expect(await scene.verdicts()).toEqual({ 'shop-1': 'dead', 'kiosk-1': 'cut-off', 'office-1': 'cut-off' })
  expect(scene.evicted()).toEqual(['till'])
  expect(await scene.givenUp()).toEqual({ 'shop-1': 1 })
})
