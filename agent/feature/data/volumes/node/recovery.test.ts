import { afterEach, beforeEach, expect, setDefaultTimeout, test } from 'bun:test'
import { rm, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import type { Client } from '../../../../../api/client/client.ts'
import { createMetadata } from '../../../../../mesh/mirror/service/metadata.ts'
import { runDiskProgram } from '../../../../../mesh/program/program.ts'
import { HolderScene } from '../holder/test/holder-scene.ts'
import { filesOf, imageFileIn } from '../image/image-file.ts'
import { divergedVersions } from '../mirror/diverged.ts'
import { reconcileSnapshots } from '../source/held-snapshots.ts'
import { orphanData } from '../source/orphan.ts'

setDefaultTimeout(60_000)
let scene: HolderScene
beforeEach(async () => {
  scene = await HolderScene.open()
  scene.store({ populated: false })
  await scene.run()
})
afterEach(() => scene.close())

const image = () => scene.images.get('v')!
const imageNames = () => scene.images.list().map(({ record }) => record.volume)

test('a restored cluster keeps later snapshots, and forgets deleted ones', async () => {
  const client = { resource: () => ({ get: async () => scene.volume }) } as unknown as Client
  scene.hooks.reconcile = () => reconcileSnapshots(scene.node.holders.get('v')!, 'a', client)
  scene.store({ snapshots: [{ name: 'user-later' }] })
  await scene.run()
  scene.others.b = {}
  await scene.restore({ snapshots: [{ name: 'user-deleted', node: 'a' }] })
  await scene.run()
  expect(await image().snapshots()).toMatchObject([{ name: 'user-later' }])
  expect(scene.state.snapshots).toMatchObject([{ name: 'user-later', node: 'a', orphaned: true }])
  scene.store({})
  await scene.run()
  expect(await image().snapshots()).toEqual([])
})

test('a restored cluster does not purge a volume that was undeleted later', async () => {
  const trashedAt = '2020-01-01T00:00:00Z'
  scene.hasQuorum = false
  await scene.restore({ trashedAt })
  expect(image().isMounted).toBe(true)
  scene.hasQuorum = true
  await scene.run()
  expect(Object.keys(scene.state)).not.toContain('trashedAt')
  await scene.restore({ trashedAt, purged: true })
  expect(imageNames()).toEqual(['v.1'])
})

test('an image that cannot be mounted is replaced only on a copy whose primary has the data, and is kept', async () => {
  const runs = async () => [await scene.run(), await scene.run(), await scene.run(), await scene.run()].at(-1)
  await scene.node.stop()
  await image().close()
  await writeFile(imageFileIn(image().directory), Buffer.alloc(2 ** 17), { flag: 'r+' })
  await scene.restart()
  expect(await runs()).toMatchObject({ missing: true })
  scene.store({ epoch: 2, primary: 'b', copies: ['a'] })
  expect([(await runs())?.error, imageNames()]).toEqual([expect.stringContaining('mount'), ['v']])
  scene.others.b = { primaryEpoch: 2 }
  expect([(await runs())?.error, imageNames()]).toEqual([undefined, ['v', 'v.1']])
  // A mirror's diverged version is also an image that was set aside.
  await scene.images.get('v.1')!.note({ notes: { setAside: { volume: 'v', snapshot: 'diverged-image-1' } } })
  await scene.node.purge('v', 'diverged-image-1')
  expect(imageNames()).toEqual(['v'])
})

test("a mirror's diverged version is reported as an orphan only while no volume shows it", async () => {
  const mirror = { peer: 'a', state: 'outdated', fencings: 1 } as const
  const state = { epoch: 2, primary: 'b', copies: [], mirror }
  const shown = async () => {
    await scene.run()
    const reports = await scene.node.reports()
    expect(scene.node.cachedReports().map(({ volume }) => volume)).toEqual(reports.map(({ volume }) => volume))
    const orphans = reports.filter(({ role }) => role === 'orphan').map(({ volume }) => volume)
    return { orphans, diverged: reports.flatMap(({ diverged = [] }) => diverged.map(({ snapshot }) => snapshot)) }
  }
  scene.store(state)
  await scene.run()
  const holder = scene.node.holders.get('v')!
  await holder.exclusively(() => holder.giveUp('setAside'))
  await scene.images.get('v.1')!.note({ notes: { setAside: { volume: 'v', snapshot: 'diverged-image-1' } } })
  expect(await shown()).toEqual({ orphans: ['v.1'], diverged: [] })

  scene.hooks.report = () => ({ diverged: divergedVersions(scene.images, 'v') })
  expect(await shown()).toEqual({ orphans: [], diverged: ['diverged-image-1'] })
  expect(await scene.node.purge('v.1').catch(String)).toContain('purge v --diverged diverged-image-1')
  scene.store({ ...state, trashedAt: new Date().toISOString() })
  expect((await shown()).orphans).toEqual(['v.1'])
  scene.store({ ...state, mirror: { ...mirror, peer: 'c' } })
  expect((await shown()).orphans).toContain('v.1')
  await scene.node.purge('v.1')
  expect(imageNames()).not.toContain('v.1')
})

test('a mounted image that is read-only or deleted is reported', async () => {
  await scene.run()
  await runDiskProgram(['mount', '-o', 'remount,ro', dirname(image().dataPath)])
  expect((await scene.run())?.error).toContain('read-only')
  await rm(imageFileIn(image().directory))
  expect((await scene.run())?.error).toContain('was deleted')
  expect(
    await image()
      .allocate(2 ** 21)
      .catch(String),
  ).toContain('was deleted')
})

test('an orphaned image is a source only for its own PVC, and only if it has data', async () => {
  const holder = {
    images: scene.images,
    nodeName: 'a',
    held: (name: string) => scene.node.holders.get(name),
    releaseOrphan: () => scene.node.release('v'),
  }
  const read = (pvc: string) => orphanData(holder, 'v', pvc).catch(String)
  expect(await read('shop/data')).toContain('no orphaned image')
  scene.store({ epoch: 2, primary: 'b', copies: [] })
  await scene.run()
  expect(await read('other/data')).toContain('belonged to the PVC shop/data')
  expect(await read('shop/data')).toMatchObject({ source: { snapshot: (await image().snapshots())[0]!.name } })
  await image().deleteData()
  expect(await read('shop/data')).toContain('no complete copy')
})

test('the primary of a restored cluster serves only when every holder has responded or was given up', async () => {
  const mountPath = () => scene.node.mountPath('v')
  await scene.restore({ copies: ['b'], retiring: ['c'] })
  expect(mountPath).toThrow('skein node remove b')
  scene.others.b = {}
  await scene.restart()
  await scene.run()
  expect(mountPath).toThrow('skein node remove c')
  scene.givenUp = ['c']
  await scene.run()
  expect(mountPath()).toBe(image().dataPath)
  // An ordinary restart waits for nobody.
  scene.others = {}
  await scene.restart()
  await scene.run()
  expect(mountPath()).toBe(image().dataPath)
})

test('the primary waits for a former member that became a holder after the snapshot, and compares its copy', async () => {
  scene.hooks.version = async () => ({ epoch: 1, sequence: 1, lineage: { x: 1 } })
  scene.formerMembers = ['c']
  await scene.restore({ copies: [] })
  expect(() => scene.node.mountPath('v')).toThrow('skein node remove c')
  scene.others.c = { role: 'orphan' }
  expect((await scene.run())?.isWaiting).toBe(true)
  scene.others.c = { newest: { epoch: 1, sequence: 2, writer: 'x', takenAtMs: 0 } }
  scene.store({ copies: [], retiring: ['c'] })
  expect((await scene.run())?.error).toContain('promote shop/data --to c')
})

test('a holder that the restored Volume does not name adds itself', async () => {
  scene.store({ epoch: 2, primary: 'b', copies: ['a'] })
  await scene.run()
  await scene.restore({ epoch: 2, primary: 'b', copies: [] })
  expect([scene.state.retiring, imageNames()]).toEqual([['a'], ['v']])
})

test('a pod that started on an old disk continues while the copy is absent, and is killed if the copy is ahead', async () => {
  scene.hooks.version = async () => ({ epoch: 1, sequence: 1, lineage: { x: 1 } })
  scene.hasPod = true
  await scene.restore({})
  expect([scene.hasPod, (await scene.run())?.isWaiting]).toEqual([true, true])
  scene.others.b = { newest: { epoch: 1, sequence: 2, writer: 'x', takenAtMs: 0 } }
  expect([(await scene.run())?.error, scene.hasPod]).toEqual([expect.stringContaining('--to b'), false])
})

test('a copy that is older than the whole lineage does not keep the primary from starting', async () => {
  const lineage = Object.fromEntries(Array.from({ length: 64 }, (_, index) => [`run-${index}`, 10 + index]))
  scene.hooks.version = async () => ({ epoch: 1, sequence: 73, lineage })
  scene.others.b = { newest: { epoch: 1, sequence: 2, writer: 'x', takenAtMs: 0 } }
  await scene.restart()
  expect((await scene.run())?.error).toBeUndefined()
})

test('an orphan below a mirror is a source, unless its resync has not ended', async () => {
  await scene.node.stop()
  const releaseOrphan = () => image().close()
  const read = () =>
    orphanData({ images: scene.images, nodeName: 'a', held: () => undefined, releaseOrphan }, 'v', 'shop/data')
  const mirror = (isConsistent: boolean) => createMetadata(filesOf(image()), { volumeId: 'v', isConsistent })
  await image().note({ isLayered: true, primaryEpoch: undefined, notes: { mirror: { peer: 'b' } } })
  await mirror(false)
  await expect(read()).rejects.toThrow('partly resynchronized')
  await mirror(true)
  expect(await read()).toMatchObject({ source: { kind: 'snapshot' }, copiedAtMs: expect.any(Number) })
  expect(image().record.notes?.mirror).toBeUndefined()
})
