import { afterEach, beforeEach, expect, setDefaultTimeout, spyOn, test } from 'bun:test'
import { randomBytes } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import type { ReplicatedVolume } from '../../../../../api/object/volume-kind.ts'
import { output } from '../../../../../test/lab/command.ts'
import { testIf } from '../../../../../test/lab/conditional.ts'
import { failureOf } from '../../../../../test/lab/failure.ts'
import { canGrowOnline } from '../image/ext4/filesystem.ts'
import { imageFileIn } from '../image/image-file.ts'
import { loopsBelow } from '../image/loop.ts'
import { publishedFreeBytes } from './decisions.ts'
import type { BlockLayer } from './plugin.ts'
import { HolderScene } from './test/holder-scene.ts'

setDefaultTimeout(60_000)
let scene: HolderScene
beforeEach(async () => {
  scene = await HolderScene.open()
})
afterEach(() => scene.close())

const mountPath = () => scene.node.mountPath('v')
const image = () => scene.images.get('v')!
const newest = { epoch: 1, sequence: 1, takenAtMs: 0 }

function runWith(...change: Parameters<HolderScene['store']>) {
  scene.store(...change)
  return scene.run()
}

test('a primary without an image, or without a whole snapshot, never gets an empty volume', async () => {
  expect(await runWith({})).toMatchObject({ missing: true })
  expect(scene.images.list()).toEqual([])
  await runWith({ epoch: 2, primary: 'b', copies: ['a'] })
  expect(await runWith({ epoch: 3 })).toMatchObject({ missing: true })
  expect(mountPath).toThrow('data is missing')
  expect(image().hasData()).toBe(false)
})

test('a handover waits for the pods, and its seal outlasts a restart with a stale Volume', async () => {
  await runWith({ populated: false })
  scene.hooks.isFlushed = () => true
  scene.hasPod = true
  await runWith({ handover: { to: 'b' } })
  expect(mountPath).toThrow('moving to node b')
  expect(scene.state.handover).toEqual({ to: 'b' })
  scene.hasPod = false
  await scene.run()
  expect(scene.state.handover?.flushed).toBe(true)
  await scene.restart()
  await runWith({})
  expect(mountPath).toThrow('node b may have taken the volume over')
  scene.others.b = { epoch: 1 }
  await scene.run()
  await scene.run()
  expect([scene.state.epoch, mountPath()]).toEqual([2, image().dataPath])
})

test('the highest epoch on disk wins over a restored Volume, also without quorum', async () => {
  await runWith({ epoch: 3, populated: false })
  scene.hasQuorum = false
  scene.store({ primary: 'b', copies: ['a'] })
  await scene.restart()
  await scene.run()
  expect(mountPath()).toBe(image().dataPath)
  scene.hasQuorum = true
  await scene.run()
  expect(scene.state).toMatchObject({ epoch: 3, primary: 'a', copies: ['b'] })
  scene.others.b = { epoch: 4 }
  await scene.restart()
  await scene.run()
  expect(mountPath).toThrow('later primary')
  await runWith({ epoch: 4, primary: 'b', copies: ['a'] })
  await runWith({ epoch: 3 })
  expect(scene.state).toMatchObject({ epoch: 4, primary: 'b' })
})

test('an image from before a restart of provisioning is discarded, unless pods could use it', async () => {
  await runWith({ populated: false })
  await scene.run()
  await runWith({ epoch: 2, firstEpoch: 2, primary: 'b', copies: ['a'], populated: false })
  expect(image().hasData()).toBe(true)
  await scene.images.get('v')!.note({ term: undefined })
  await scene.run()
  expect(image().hasData()).toBe(false)
})

test('a deposed primary kills its pods, and retires only when nothing would be lost', async () => {
  await runWith({ populated: false })
  scene.hasPod = true
  scene.others = { b: { primaryEpoch: 2 }, c: { newest } }
  scene.hooks.demoted = async () => {
    await image().snapshot('diverged-1')
    await image().deleteData()
  }
  expect(await runWith({ epoch: 2, primary: 'b', copies: ['c'], retiring: ['a'] })).toBeDefined()
  expect(scene.hasPod).toBe(false)
  scene.others.c = {}
  await scene.node.purge('v', 'diverged-1')
  expect(await scene.run()).toBeDefined()
  scene.others.c = { newest }
  expect([await scene.run(), scene.state.retiring]).toEqual([undefined, undefined])
})

test('a primary cancels the handover that its last shutdown left unfinished', async () => {
  await runWith({ populated: false })
  await runWith({ handover: { to: 'b', flushed: true, shutdownOf: 'evening' } })
  await scene.run()
  expect(scene.state).toMatchObject({ epoch: 2, primary: 'a' })
  expect(scene.node.mountPath('v')).toEndWith('data')
})

test('copies grow first, and the image outlives its Volume until it is purged', async () => {
  await runWith({ populated: false })
  scene.others.b = {}
  expect(await runWith({}, { sizeBytes: 2 ** 21 })).toMatchObject({ capacityBytes: 2 ** 20 })
  scene.others.b = { capacityBytes: 2 ** 21 }
  await scene.run()
  await scene.run()
  expect(scene.state.capacityBytes).toBe(2 ** 21)
  expect(String(await failureOf(scene.node.purge('v')))).toContain('in use')
  scene.volume = undefined
  await scene.restart()
  expect(await scene.run()).toMatchObject({ role: 'orphan' })
  await scene.node.purge('v')
  expect(scene.images.list()).toEqual([])
})

testIf(!canGrowOnline(), 'needs a process without CAP_SYS_RESOURCE')(
  'a failed offline growth leaves the volume usable, and is repeated after a minute',
  async () => {
    await runWith({ populated: false, copies: [] }, { filesystem: 'ext4', sizeBytes: 2 ** 25 })
    writeFileSync(`${mountPath()}/orders`, 'kept')
    const programs = await scene.images.host.programs()
    const broken = spyOn(scene.images.host, 'programs').mockResolvedValue({ ...programs, resize2fs: ['false'] })
    await runWith(scene.state, { sizeBytes: 2 ** 26 })
    expect((await scene.run())?.error).toContain('false')
    broken.mockRestore()
    await scene.run()
    expect([readFileSync(`${mountPath()}/orders`, 'utf8'), scene.state.capacityBytes]).toEqual(['kept', 2 ** 25])

    const now = performance.now.bind(performance)
    using _later = spyOn(performance, 'now').mockImplementation(() => now() + 60_000)
    const report = await scene.run()
    expect([readFileSync(`${mountPath()}/orders`, 'utf8'), scene.state.capacityBytes]).toEqual(['kept', 2 ** 26])
    expect([report?.error, report!.usableBytes! > 2 ** 25]).toEqual([undefined, true])
  },
)

test('a volume in the trash is closed, and returns whole once it has its reservation', async () => {
  const [trashedAt, orders] = ['2030-01-01T00:00:00Z', randomBytes(2 ** 18)]
  await runWith({ populated: false })
  writeFileSync(`${mountPath()}/orders`, orders)
  const { fileBytes } = await image().diskUsage()
  await runWith({ ...scene.state, trashedAt })
  await scene.restart()
  await scene.run()
  expect([image().isMounted, loopsBelow(image().directory)]).toEqual([false, []])

  // As release 0.6.0 leaves it.
  await image().note({ isShelved: true })
  await output(['fallocate', '--dig-holes', imageFileIn(image().directory)])
  scene.diskRemedy = 'free some'
  await runWith({})
  expect(mountPath).toThrow('MiB of disk space: free some')
  expect(image().isMounted).toBe(false)
  scene.diskRemedy = undefined
  await scene.run()
  expect(readFileSync(`${mountPath()}/orders`).equals(orders)).toBe(true)
  expect((await image().diskUsage()).allocatedBytes).toBeGreaterThanOrEqual(fileBytes)
})

test('a volume in the trash stays mounted while a pod, a snapshot or a clone needs it', async () => {
  const trashedAt = '2030-01-01T00:00:00Z'
  const isKept = async (state: object = {}) => {
    await runWith({ trashedAt, capacityBytes: 2 ** 20, ...state })
    return image().isMounted
  }
  await runWith({ populated: false })
  scene.hasPod = true
  expect(await isKept()).toBe(true)
  scene.hasPod = false
  expect(await isKept({ snapshots: [{ name: 'user-1' }] })).toBe(true)
  expect(await isKept()).toBe(false)
  scene.otherVolumes = [{ spec: { source: { kind: 'clone', volume: 'v' } }, status: {} } as ReplicatedVolume]
  expect(await isKept()).toBe(true)
})

test('the published room ignores small changes, and never exceeds the real room', () => {
  const published = publishedFreeBytes(10e9, undefined)
  for (const free of [9.5e9, 10.5e9]) expect(publishedFreeBytes(free, published)).toBe(published)
  for (const free of [8e9, 20e9]) expect(publishedFreeBytes(free, published)).toBeWithin(free * 0.8, free)
})

test('a retiring node that has become a copy again before its update returns keeps its image', async () => {
  await runWith({ primary: 'b', copies: ['a'] })
  const { directory } = image()
  const { stored } = scene.node.holders.get('v')!.parts
  stored.update = async ({ status }) => {
    const retired = scene.store(status)
    scene.store({ primary: 'b', copies: ['a'] })
    return retired
  }
  scene.others.b = { primaryEpoch: 1 }
  await runWith({ primary: 'b', copies: [], retiring: ['a'] })
  expect([scene.state.copies, image()?.directory]).toEqual([['a'], directory])
})

test('a primary that is replaced while its image is not mounted closes its mirror, and mounts nothing', async () => {
  const mirror = { peer: 'b', state: 'current', fencings: 0 } as const
  const calls: string[] = []
  const layer: Partial<BlockLayer> = {
    lead: async () => void scene.store({ epoch: 2, primary: 'b', copies: [], mirror: { ...mirror, peer: 'a' } }),
    attach: async () => String(calls.push('attach')),
    abort: async () => void calls.push('abort'),
    follow: async () => {},
    down: async () => {},
  }
  scene.hooks.layer = layer as BlockLayer
  await runWith({ populated: false, copies: [], mirror }, { mode: 'mirrored' })
  expect(new Set(calls)).toEqual(new Set(['abort']))
})
