import { expect, test } from 'bun:test'
import { startLocalApi } from '../../../../../api/local/local-api.ts'
import { namespaces, persistentvolumeclaims, persistentvolumes } from '../../../../../api/schema/generated/resources.ts'
import { systemClock as clock } from '../../../../../mesh/clock/clock.ts'
import { createKeyring } from '../../../../../mesh/identity/keyring.ts'
import { LiveKeyring } from '../../../../../mesh/identity/keys/live-keyring.ts'
import { silentLogger as log } from '../../../../../mesh/logger/logger.ts'
import { MemoryStore } from '../../../../../mesh/store/test/memory.ts'
import { claim } from '../../../../../test/lab/script-pod.ts'
import { volumeFor } from '../../../../worker/volume/local-path/provisioner.ts'
import { BackupSettings } from '../settings/cluster-settings.ts'
import { storeSettings } from '../settings/stored.ts'
import { maxDelayMs, quietMs, StructureDebounce, spacingMs } from './structure.ts'
import { StructureWatch } from './structure-watch.ts'

test('a snapshot is due after a pause, and in the end also without one', () => {
  const debounce = new StructureDebounce()
  expect(debounce.untilDueMs('a', 'a', 0)).toBeUndefined()
  expect(debounce.untilDueMs('b', 'a', 0)).toBe(quietMs)
  expect(debounce.untilDueMs('b', 'a', quietMs)).toBe(0)
  expect(debounce.untilDueMs('c', 'a', quietMs)).toBe(quietMs)
  expect(debounce.untilDueMs('d', 'a', maxDelayMs - 1)).toBe(1)
})

test("endless changes get 20 snapshots, and then one in ten minutes, counting other nodes' too", () => {
  const debounce = new StructureDebounce()
  const takenMs: number[] = []
  let recorded = 'first'
  for (let nowMs = 0; nowMs < 4 * 3600_000; nowMs += 5000) {
    if (debounce.untilDueMs(`at ${nowMs}`, recorded, nowMs)! > 0) continue
    recorded = `at ${nowMs}`
    takenMs.push(nowMs)
  }
  const gapsMs = takenMs.slice(1).map((ms, index) => ms - takenMs[index]!)
  expect(Math.max(...gapsMs.slice(0, 19))).toBeLessThanOrEqual(maxDelayMs + 5000)
  expect(new Set(gapsMs.slice(-10))).toEqual(new Set([spacingMs]))
})

test('settings, volumes, nodes and revocations are followed by one snapshot each, and other changes by none', async () => {
  const localApi = await startLocalApi({ store: new MemoryStore({ clock }), clock, log, peer: 'p' })
  const client = localApi.client('system:masters')
  await client.resource(namespaces).create({ metadata: { name: 'kube-system' } })
  const settings = new BackupSettings({
    client,
    nodeName: 's1',
    flagged: [],
    members: () => [],
    log,
  })
  await settings.synced()
  const liveKeyring = new LiveKeyring(await createKeyring('test', Date.now()))
  const cluster = { nowMs: 0, taken: 0, nodes: ['s1'], revoked: [] as string[], hasSnapshot: false }
  const start = () => {
    const started: StructureWatch = new StructureWatch({
      client,
      settings,
      liveKeyring,
      log,
      rank: () => 1,
      clock: { monotonicMs: () => cluster.nowMs },
      nodes: () => cluster.nodes,
      revoked: () => cluster.revoked,
      hasSnapshot: () => cluster.hasSnapshot,
      async take() {
        cluster.taken++
        await started.recording()()
      },
    })
    return started
  }
  let watch = start()
  const snapshotsAfter = async (change: () => unknown) => {
    const before = cluster.taken
    await change()
    for (let round = 0; round < 3; round++, cluster.nowMs += spacingMs) {
      await localApi.registry.refresh()
      await Bun.sleep(5)
      await watch.reconciler.runNow()
    }
    return cluster.taken - before
  }
  const stop = async () => {
    await watch.reconciler.stop()
    watch.stop()
  }
  const volumes = client.resource(persistentvolumes)
  const pvc = await client.resource(persistentvolumeclaims, 'kube-system').create(claim('data'))
  const volume = (node: string) => volumeFor(pvc, node, '/data', 'Delete')
  const name = volume('s1').metadata!.name!

  expect(await snapshotsAfter(() => cluster.nodes.push('s2'))).toBe(0)
  expect(await snapshotsAfter(() => Object.assign(cluster, { hasSnapshot: true }))).toBe(1)
  expect(await snapshotsAfter(() => storeSettings(client, { volumes: 'true' }))).toBe(1)
  expect(await snapshotsAfter(() => volumes.create(volume('s1')))).toBe(1)
  expect(await snapshotsAfter(() => volumes.patch(name, { metadata: { labels: { a: 'b' } } }, { type: 'merge' }))).toBe(
    0,
  )
  const move = async () => {
    await volumes.patch(name, { metadata: { finalizers: null } }, { type: 'merge' })
    await volumes.delete(name)
    await volumes.create(volume('s2'))
  }
  expect(await snapshotsAfter(move)).toBe(1)
  const { structure } = settings.state
  expect(await snapshotsAfter(() => cluster.revoked.push('ann'))).toBe(1)
  // A node of 0.6.0 would take snapshots forever if this digest differed from its own.
  expect(settings.state.structure).toBe(structure)
  expect(await snapshotsAfter(() => cluster.revoked.pop())).toBe(1)
  await stop()
  cluster.nodes.pop()
  watch = start()
  expect(await snapshotsAfter(() => {})).toBe(1)
  expect(await snapshotsAfter(() => storeSettings(client, { every: 'never' }))).toBe(0)
  await stop()
  settings.stop()
  await localApi.stop()
})
