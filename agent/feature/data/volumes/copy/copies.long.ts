/** Absent, damaged and full copies, sets and stale primaries, on real images. */
import { afterEach, expect, setDefaultTimeout, setSystemTime, test } from 'bun:test'
import { randomBytes } from 'node:crypto'
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { output } from '../../../../../test/lab/command.ts'
import { parseThreshold } from '../../../../worker/model/eviction-thresholds.ts'
import type { VolumeUser } from '../../../../worker/volume-users.ts'
import { testCgroup } from '../../backup/volume/test/test-cgroup.ts'
import type { SceneNode } from './test/copy-scene.ts'
import { s1, s2, scene, startSceneForEachTest } from './test/each-scene.ts'

setDefaultTimeout(900_000)
startSceneForEachTest()

afterEach(() => void setSystemTime())

const mebibyte = 2 ** 20
const podOf = (freezer: string): VolumeUser => ({
  pod: { metadata: { uid: 'pod' } },
  isWriter: true,
  running: [],
  freezer,
  pauseProbes: () => () => {},
})
const fill = (path: string, mebibytes: number) =>
  output(['dd', 'if=/dev/urandom', `of=${path}`, 'bs=1M', `count=${mebibytes}`, 'conv=fsync,notrunc'])
const untilCurrent = (primary: SceneNode) =>
  scene.until(
    'the copies are current',
    async () => (await primary.report()).copies?.every(({ lagSeconds }) => lagSeconds === 0) ?? false,
  )

async function copyWord(word: string, from = s1, to = s2): Promise<void> {
  writeFileSync(from.path('word'), word)
  await to.untilHas('word', word)
}

test('an idle volume is silent, and a copy that misses writes learns its lag from the Volume', async () => {
  await scene.create()
  await copyWord('one')
  await untilCurrent(s1)
  const activity = async () => [scene.mesh.calls.length, scene.revision, (await s1.snapshots('copy')).at(-1)]
  const before = await activity()
  s2.cut()
  readFileSync(s1.path('word'))
  await Bun.sleep(3000)
  expect(await activity()).toEqual(before)
  expect((await s2.report()).lagSeconds).toBe(0.2)

  writeFileSync(s1.path('word'), 'two')
  await scene.until('the Volume says so', () => scene.state().behindSince?.s2 !== undefined)
  await s1.stop()
  await Bun.sleep(2000)
  s2.heal()
  expect((await s2.report()).lagSeconds).toBeGreaterThan(2)
  await s1.start()
  await scene.until('the entry is removed', () => scene.state().behindSince === undefined)
  await s2.untilHas('word', 'two')
})

test('a slow transfer shows its progress, and the lag grows meanwhile', async () => {
  await scene.create('v', { policy: { rateBytesPerSecond: 100_000 } })
  await copyWord('one')
  writeFileSync(s1.path('bulk'), randomBytes(8e6))
  await scene.until('the lag has grown', async () => (await s2.report()).lagSeconds! > 10)
  expect((await s1.report()).transfers![0]!.sentBytes).toBeWithin(1, 4e6)
})

test('a copy whose disk is short of space receives without spooling', async () => {
  await s2.stop()
  s2.site = 'office'
  s2.evictionThresholds = [parseThreshold('nodefs.available<99%')]
  await s2.start()
  await scene.create()
  const bulk = randomBytes(6e6)
  writeFileSync(s1.path('bulk'), bulk)
  await scene.until('a part is sent', () => s1.sentBytes > 2e6)
  expect(Bun.file(`${s2.image().directory}/spool/stream`).size).toBe(0)
  await s2.untilHas('bulk', bulk)
})

test('a damaged spool is discarded', async () => {
  s2.site = 'office'
  await scene.create()
  const bulk = randomBytes(6e6)
  writeFileSync(s1.path('bulk'), bulk)
  await scene.until('a part is sent', () => s1.sentBytes > 1e6)
  await s2.stop()
  writeFileSync(`${s2.image().directory}/spool/stream`, 'damage', { flag: 'r+' })
  await s2.start()
  await s2.untilHas('bulk', bulk)
  expect(scene.log.join()).not.toContain('were not applied')
})

test('a third copy that was ahead keeps its version whatever the date, and refuses the former primary', async () => {
  const s3 = scene.nodes[2]
  await scene.create('v', { copies: ['s2', 's3'] })
  await fill(s1.path('bulk'), 2)
  await copyWord('common')
  await untilCurrent(s1)
  s2.cut()
  await copyWord('ahead', s1, s3)
  s1.cut()
  s2.heal()
  await scene.promote(s2)
  await copyWord('of s2', s2, s3)
  expect(await s3.read('diverged', 'word')).toEqual(['ahead'])
  expect(s2.sentBytes).toBeLessThan(50_000)

  // Its links work again, but it has not learned of the failover.
  scene.mesh.network.heal('s1')
  writeFileSync(s1.path('word'), 'stale')
  await scene.until('both refuse', async () =>
    (await s1.report()).copies!.every(({ error }) => error?.includes('epoch 2')),
  )
  setSystemTime(Date.now() + 300 * 86_400_000)
  scene.change(scene.state())
  await copyWord('later', s2, s3)
  expect(await s3.snapshots('diverged')).toHaveLength(1)
})

test('a former primary that was replaced keeps its writes', async () => {
  await scene.create()
  await copyWord('common')
  s1.cut()
  writeFileSync(s1.path('word'), 'of s1')
  await scene.promote(s2)
  scene.change({ ...scene.state(), copies: ['s3'], retiring: ['s1'] })
  await scene.nodes[2].untilHas('word', 'common')
  s1.heal()
  await scene.until('it has diverged', () => scene.events.includes('VolumeDiverged'))
  expect(await s1.read('diverged', 'word')).toEqual(['of s1'])
})

test('the volumes of a pod are promoted as of one moment, although one is behind', async () => {
  await scene.create('v')
  await scene.create('w', { policy: { rateBytesPerSecond: 100_000 } })
  await using pod = testCgroup(['sh', '-c', `while echo >>${s1.path('n')}; do echo >>${s1.path('n', 'w')}; done`])
  s1.users = [podOf(pod.freezer)]
  await scene.until('a set has arrived', async () => (await s2.report()).set?.length === 2)
  writeFileSync(s1.path('bulk', 'w'), randomBytes(8e6))
  await scene.until('the large stream is running', () => s1.sentBytes > 600_000)
  s1.cut()
  for (const volume of ['v', 'w']) await scene.promote(s2, volume)
  expect(statSync(s2.path('n')).size - statSync(s2.path('n', 'w')).size).toBeWithin(0, 2)
  expect(await s2.snapshots('diverged')).toHaveLength(1)
})

test('the base of an absent btrfs copy makes room for the pod, and the old copy outlasts a broken full resend', async () => {
  s1.users = [podOf('')]
  await scene.create('v', { sizeBytes: 1024 * mebibyte, policy: { everySeconds: 5 }, isBtrfs: true })
  await fill(s1.path('bulk'), 900)
  await copyWord('old')
  s2.cut()
  await fill(s1.path('bulk'), 900)
  writeFileSync(s1.path('word'), 'new')
  expect(scene.events).toContain('CopyBaseDropped')
  const sentBefore = s1.sentBytes
  s2.heal()
  await scene.until('the resend is running', () => s1.sentBytes > sentBefore + 50e6)
  await s2.stop()
  await s2.untilHas('word', 'old')
  await s2.start()
  await s2.untilHas('word', 'new')
  await output([
    'cmp',
    s1.path('bulk'),
    `${(await s2.image().openSnapshot((await s2.snapshots('copy'))[0]!)).path}/bulk`,
  ])
  await scene.until('the first image is gone', () => readdirSync(s2.directory).length === 1)
})

test('a copy of an idle volume is replaced if a scrub finds damage, or if its image is lost', async () => {
  await scene.create()
  const word = 'unmistakable'.repeat(1000)
  await s1.image().snapshot('user-1')
  await copyWord(word)
  // It lacks the word and arrives last, so the copy has the word only in its snapshot store.
  scene.change({ ...scene.state(), snapshots: [{ name: 'user-1', node: 's1', takenAt: new Date().toISOString() }] })
  await scene.until('the snapshot is copied', async () => (await s2.snapshots('user')).length === 1)
  await untilCurrent(s1)
  const { directory } = s2.image()
  {
    await using file = await open(`${directory}/snapshots`, 'r+')
    await file.write('damage', (await file.readFile()).indexOf(word))
    await file.sync()
  }
  setSystemTime(Date.now() + 31 * 86_400_000)
  scene.change(scene.state())
  await scene.until('it has a second image', () => s2.image().directory !== directory)
  expect(scene.events).toEqual(['VolumeDamaged'])
  await scene.until('the snapshot is copied again', async () => (await s2.snapshots('user')).length === 1)
  expect(s2.images.list()).toHaveLength(1)
  await s2.untilHas('word', word)

  await s2.stop()
  await s2.images.remove('v')
  await s2.start()
  await s2.untilHas('word', word)
})
