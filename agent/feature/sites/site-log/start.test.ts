import { expect, spyOn, test } from 'bun:test'
import { bindingLabels, siteLabel } from '../../../../api/object/site.ts'
import { namespaces, nodes } from '../../../../api/schema/generated/resources.ts'
import { silentLogger } from '../../../../mesh/logger/logger.ts'
import type { Reconciler } from '../../../framework/reconciler.ts'
import type { OnLeader } from '../../../framework/runnable.ts'
import { VolumeScene } from '../../data/volumes/control/test/scene.ts'
import { start } from './start.ts'

test('only the leader and the servers of a bound site repeat their checks', async () => {
  await using cleanUp = new AsyncDisposableStack()
  const scene = await VolumeScene.start()
  cleanUp.defer(() => scene.stop())
  const { api } = scene.cluster
  await scene.patch(namespaces, 'shop', { metadata: { labels: bindingLabels('a') } })
  const leadership = { role: 'follower' }
  const { runnables, stop } = await start({
    assignment: { nodeName: 'node-2' },
    directory: { siteLog: '/nonexistent' },
    mesh: { links: { self: 'key' }, tunnels: { accept() {} }, consensus: { leadership } },
    cluster: { store: api.registry.store },
    localApi: api,
    log: silentLogger,
  } as never)
  const [{ reconciler }, , leader] = runnables as unknown as [{ reconciler: Reconciler }, unknown, OnLeader]
  cleanUp.defer(() => reconciler.stop().then(stop))
  const wakeAfter = spyOn(reconciler, 'wakeAfter')
  const repeatsAfter = async (change: () => unknown) => {
    await scene.pass(1)
    await reconciler.runNow()
    wakeAfter.mockClear()
    await change()
    await scene.pass(1)
    expect(wakeAfter).toHaveBeenCalledWith(0)
    wakeAfter.mockClear()
    await reconciler.runNow()
    return wakeAfter.mock.calls.some(([delayMs]) => delayMs > 0)
  }
  const moveTo = (site: string) => () => scene.patch(nodes, 'node-2', { metadata: { labels: { [siteLabel]: site } } })
  expect(await repeatsAfter(moveTo('a'))).toBe(true)
  expect(await repeatsAfter(moveTo('office'))).toBe(false)
  leadership.role = 'leader'
  expect(await repeatsAfter(() => leader.start({} as never))).toBe(true)
})
