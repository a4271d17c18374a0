import { afterEach, beforeEach, expect, test } from 'bun:test'
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { imageBytesFor } from '../../../../../api/object/volume-kind.ts'
import { runDiskProgram } from '../../../../../mesh/program/program.ts'
import { failureOf } from '../../../../../test/lab/failure.ts'
import { bindSubPath } from '../../../../worker/volume/filesystem/sub-path.ts'
import type { Image } from './image.ts'
import { loopsBelow } from './loop.ts'
import { succeeds } from './program.ts'
import { type RealImages, realImages } from './test/real-images.ts'

const mib = 2 ** 20
let images: RealImages
beforeEach(async () => {
  images = await realImages()
})
afterEach(() => images.close())

const write = ({ dataPath }: Image, content: string | Buffer) => writeFileSync(join(dataPath, 'file'), content)
const read = ({ dataPath }: Image) => readFileSync(join(dataPath, 'file'), 'utf8')
const messageOf = async (work: Promise<unknown>) => String(await failureOf(work))

test('a full volume can be snapshotted, emptied and grown, and stays allocated', async () => {
  const image = await images.mounted('a')
  await image.createData()
  await image.resize(32 * mib)
  const fill = () => runDiskProgram(['dd', 'if=/dev/zero', `of=${image.dataPath}/file`, 'bs=1M', 'count=48'])
  expect(await messageOf(fill())).toContain('quota exceeded')
  await image.snapshot('full')
  expect((await image.usage()).usedBytes).toBeWithin(32 * mib, 41 * mib)
  rmSync(join(image.dataPath, 'file'))
  await image.allocate(64 * mib)
  await image.resize(64 * mib)
  await fill()
  await succeeds(runDiskProgram(['fstrim', image.dataPath]))
  expect(statSync(join(image.directory, 'image')).blocks * 512).toBeGreaterThanOrEqual(
    imageBytesFor({ sizeBytes: 64 * mib }),
  )
}, 60_000)

test('a new subPath in a volume that is over its limit says that the volume is full', async () => {
  const image = await images.mounted('a')
  await image.createData()
  await image.resize(32 * mib)
  await runDiskProgram(['btrfs', 'quota', 'rescan', '-w', image.dataPath])
  write(image, Buffer.alloc(12 * mib))
  await image.snapshot('committed')
  // A write that fails at the limit can leave enough room for a directory.
  await image.resize(mib)
  const bound = bindSubPath(image.dataPath, 'new', join(images.directory, 'target'))
  expect(await messageOf(bound)).toContain('the volume is full (EDQUOT)')
}, 60_000)

test.each([false, true])(
  'detects unflushed changes, and accepts only whole snapshots; layered: %p',
  async (isLayered) => {
    const [primary, copy] = await Promise.all([images.mounted('a'), images.mounted('b')])
    for (const image of [primary, copy]) await image.note({ isLayered })
    await primary.createData()
    await primary.resize(32 * mib)
    const stream = join(images.directory, 'stream')
    let parent: string[] = []
    for (const name of ['one', 'two']) {
      write(primary, name)
      expect(await primary.hasChangedSince('one')).toBe(true)
      const { path, uuid } = await primary.snapshot(name)
      await runDiskProgram(['btrfs', 'send', '-f', stream, ...parent, path])
      await runDiskProgram(['btrfs', 'receive', '--chroot', '-f', stream, copy.incomingPath])
      await copy.acceptIncoming(name)
      expect((await copy.snapshots()).at(-1)).toMatchObject({ receivedUuid: uuid })
      expect(read(primary)).toBe(name)
      expect(await primary.hasChangedSince(name)).toBe(false)
      parent = ['-p', path]
    }
    await runDiskProgram(['btrfs', 'subvolume', 'create', join(copy.incomingPath, 'three')])
    expect(await messageOf(copy.acceptIncoming('three'))).toContain('not received completely')
    mkdirSync(join(copy.incomingPath, 'four'))
    expect(await messageOf(copy.acceptIncoming('four'))).toContain('not received completely')
    expect(await primary.mayHaveNestedSubvolume()).toBe(isLayered)
    await runDiskProgram(['btrfs', 'subvolume', 'create', join(primary.dataPath, 'nested')])
    expect(await primary.mayHaveNestedSubvolume()).toBe(true)
    expect(await messageOf(copy.deleteSnapshot('../data'))).toContain('not a valid name')
    await copy.createData('two')
    await copy.resize(32 * mib)
    expect([read(copy), await copy.hasChangedSince('two')]).toEqual(['two', false])
    expect((await copy.snapshots())[0]!.createdAtMs).toBeGreaterThan(0)
  },
  60_000,
)

test('a restart adopts the mount and drops an unfinished replacement; a finished one keeps unsent data', async () => {
  const first = await images.mounted('a', { epoch: 2 })
  await failureOf(first.createData(() => Promise.reject(new Error('interrupted'))))
  await first.createData()
  write(first, 'unsent')
  await new Promise((filling) => images.store.replace('a', () => new Promise(filling)))
  const store = await images.reopen()
  expect([store.get('a')!.isMounted, store.get('a')!.isOpen]).toEqual([true, false])
  await store.get('a')!.mount()
  expect(readdirSync(images.directory)).toEqual(['a.1'])
  expect(loopsBelow(first.directory)).toHaveLength(1)
  expect(await messageOf(store.get('a')!.note({ epoch: 1 }))).toContain('refuses epoch 1')
  expect((await store.replace('a', async () => {})).hasData()).toBe(false)
  expect(read((await images.reopen()).get('a.1')!)).toBe('unsent')
}, 60_000)

test('reads format 1, and leaves an image of a later format alone', async () => {
  const folder = join(images.directory, 'pvc-1.1')
  cpSync(join(import.meta.dir, 'test/format-1'), folder, { recursive: true })
  writeFileSync(join(folder, 'image'), '')
  const { record } = (await images.reopen()).get('pvc-1')!
  expect(record).toMatchObject({ epoch: 3, primaryEpoch: 3, sealedAt: '812' })
  writeFileSync(join(folder, 'record.json'), '{"format":3}')
  expect(await messageOf((await images.reopen()).create(record))).toContain('needs a newer release')
  expect(await messageOf(images.mounted('b', { sizeBytes: 2 ** 50 }))).toContain('free some disk space')
  expect(readdirSync(images.directory)).toEqual(['pvc-1.1'])
})

test("reads format 2 with its mirror's note", async () => {
  const folder = join(images.directory, 'pvc-2.1')
  cpSync(join(import.meta.dir, 'test/format-2'), folder, { recursive: true })
  writeFileSync(join(folder, 'image'), '')
  const { record } = (await images.reopen()).get('pvc-2')!
  expect(record).toMatchObject({ isLayered: true, notes: { mirror: { peer: 'b', forced: { epoch: 3, count: 1 } } } })
})
