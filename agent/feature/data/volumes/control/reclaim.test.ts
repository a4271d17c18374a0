import { expect, test } from 'bun:test'
import type { ReplicatedVolume } from '../../../../../api/object/volume-kind.ts'
import { reclaim } from './reclaim.ts'

test('the trash counts the time for which the leader runs', async () => {
  const hourMs = 3_600_000
  let monotonicMs = 0
  let volume = { metadata: { name: 'pv' }, status: { trashedAt: '2001-01-01T00:00:00Z' } } as ReplicatedVolume
  const view = {
    trashSteps: new Map(),
    persistentVolumeOf() {},
    volumes: { list: () => [] },
    context: { clock: { nowMs: Date.now, monotonicMs: () => monotonicMs } },
  }
  const writer = { update: async (_: unknown, next: ReplicatedVolume) => (volume = next), event() {} }
  for (; !volume.status.purged; monotonicMs += hourMs) {
    await reclaim(view as never, volume, writer as never)
    // The write wakes the controller.
    await reclaim(view as never, volume, writer as never)
  }
  expect(monotonicMs / hourMs).toBe(7 * 24 + 1)
})

test('a purged Volume stays until its loss is acknowledged', async () => {
  const view = {
    trashSteps: new Map(),
    purgeDelays: new Map(),
    persistentVolumeOf() {},
    nodes: () => new Map(),
    context: { clock: { nowMs: Date.now } },
  }
  const purged = { metadata: { name: 'pv' }, status: { primary: 'a', copies: [], purged: true } }
  const lossy = { ...purged, status: { ...purged.status, lostWrites: [{ epoch: 2 }] } }
  const deleted: object[] = []
  const writer = { delete: async (_: unknown, volume: object) => deleted.push(volume) }
  for (const volume of [lossy, purged]) await reclaim(view as never, volume as never, writer as never)
  expect(deleted).toEqual([purged])
})
