import { afterEach, beforeEach, expect, test } from 'bun:test'
import { randomBytes } from 'node:crypto'
import { cpSync, readdirSync, readFileSync, renameSync, rmSync, statfsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { flushFilesystem, runDiskProgram } from '../../../../../../mesh/program/program.ts'
import { failureOf } from '../../../../../../test/lab/failure.ts'
import { until } from '../../../../../../test/lab/until.ts'
import { runWhileFrozen } from '../ext4/filesystem.ts'
import type { Image, StreamId } from '../image.ts'
import { loopsBelow } from '../loop.ts'
import { killMirrorProcess, type RealImages, realImages } from '../test/real-images.ts'

const mib = 2 ** 20
let images: RealImages
beforeEach(async () => {
  images = await realImages()
})
afterEach(() => images.close())

const write = ({ dataPath }: Image, content: string | Buffer) => writeFileSync(join(dataPath, 'file'), content)
const read = ({ dataPath }: Image) => readFileSync(join(dataPath, 'file'), 'utf8')
const messageOf = async (work: Promise<unknown>) => String(await failureOf(work))
const { signal } = new AbortController()

test('a full volume can be snapshotted, emptied and grown, and takes only the space that it uses', async () => {
  const image = await images.mounted('a')
  await image.createData()
  const allocatedMib = async () => (await image.diskUsage()).allocatedBytes / mib
  const onDisk = await runDiskProgram([
    'du',
    '-ck',
    ...['image', 'snapshots', 'alone'].map((name) => join(image.directory, name)),
  ])
  const emptyMib = await allocatedMib()
  expect(emptyMib).toBeCloseTo(Number(/(\d+)\ttotal/.exec(onDisk)![1]) / 1024, 0)
  expect(emptyMib).toBeLessThan(5)
  const fill = () => runDiskProgram(['dd', 'if=/dev/urandom', `of=${image.dataPath}/file`, 'bs=1M', 'count=40'])
  expect(await messageOf(fill())).toContain('No space left')
  await image.snapshot('full')
  expect(statfsSync(image.dataPath).bavail).toBeLessThan(256)
  const content = readFileSync(join(image.dataPath, 'file'))
  rmSync(join(image.dataPath, 'file'))
  await flushFilesystem(image.dataPath)
  {
    await using folder = await image.openSnapshot('full')
    expect(content.equals(readFileSync(join(folder.path, 'file')))).toBe(true)
  }
  await until('the snapshot has the file', async () => (await image.usage()).snapshotBytes! > 20 * mib)
  await image.deleteSnapshot('full')
  await until('the space has returned', async () => (await allocatedMib()) < emptyMib + 2)
  await image.allocate(64 * mib)
  if (!(await image.resize(64 * mib))) await image.unmount().then(() => image.mount())
  await fill()
}, 60_000)

test.each(['ext4', undefined] as const)(
  'detects unflushed changes, and accepts only whole snapshots: %p',
  async (filesystem) => {
    const [primary, copy] = await Promise.all([
      images.mounted('a', { filesystem }),
      images.mounted('b', { filesystem }),
    ])
    await primary.createData()
    await primary.resize(32 * mib)
    for (const id of [{ name: 'one' }, { name: 'two', parent: 'one' }] satisfies StreamId[]) {
      write(primary, id.name)
      expect(await primary.hasChangedSince('one')).toBe(true)
      await primary.snapshot(id.name)
      await copy.receive(id, primary.send(id), signal)
      await copy.acceptIncoming(id.name)
      expect(await primary.hasChangedSince(id.name)).toBe(false)
    }
    // Only the journal has this change at first.
    renameSync(join(primary.dataPath, 'file'), join(primary.dataPath, 'renamed'))
    expect(await primary.hasChangedSince('two')).toBe(true)
    write(primary, randomBytes(3 * mib))
    await primary.snapshot('three')
    const three = { name: 'three', parent: 'two' }
    expect(await primary.haveSameFiles(three)).toBe(false)
    const half = Buffer.concat(await Array.fromAsync(primary.send(three))).subarray(0, 2 * mib)
    await failureOf(copy.receive(three, new Blob([half]).stream(), signal))
    expect(await messageOf(copy.acceptIncoming('three'))).toContain('not received completely')
    expect(await messageOf(copy.snapshot('../data', 'one'))).toContain('not a valid name')
    await copy.createData('two')
    await copy.resize(32 * mib)
    expect([read(copy), await copy.hasChangedSince('two'), await copy.findsDamage(signal)]).toEqual([
      'two',
      false,
      false,
    ])
  },
  60_000,
)

test('a snapshot of an unmounted image freezes nothing else', async () => {
  // Inside another volume, which is safe to freeze.
  const outer = await images.mounted('a')
  await outer.createData()
  expect(await messageOf(runWhileFrozen(outer.dataPath, ['true']))).toContain('it is not mounted')
}, 60_000)

test('no snapshot of a btrfs volume leaves out a subvolume', async () => {
  const image = await images.mounted('a', { filesystem: undefined })
  await image.createData()
  await runDiskProgram(['btrfs', 'subvolume', 'create', join(image.dataPath, 'docker')])
  expect(await messageOf(image.snapshot('one'))).toContain('"docker" in the volume')
}, 60_000)

test('an image whose mirror process has died is mounted again with its snapshots', async () => {
  const image = await images.mounted('a')
  await image.createData()
  write(image, 'kept')
  await image.snapshot('one')
  killMirrorProcess(images.directory)
  await until('it has failed', () => image.hasFailed!())
  await image.unmount()
  await image.mount()
  expect([read(image), await image.snapshotNames(), await image.hasChangedSince('one')]).toEqual([
    'kept',
    ['one'],
    false,
  ])
}, 60_000)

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
  cpSync(join(import.meta.dir, '../test/format-1'), folder, { recursive: true })
  writeFileSync(join(folder, 'image'), '')
  const { record } = (await images.reopen()).get('pvc-1')!
  expect(record).toMatchObject({ epoch: 3, primaryEpoch: 3, sealedAt: '812' })
  writeFileSync(join(folder, 'record.json'), '{"format":4}')
  expect(await messageOf((await images.reopen()).create(record))).toContain('needs a newer release')
  expect(await messageOf(images.mounted('b', { sizeBytes: 2 ** 50 }))).toContain('larger than')
  expect(readdirSync(images.directory)).toEqual(['pvc-1.1'])
})

test("reads format 2 with its mirror's note", async () => {
  const folder = join(images.directory, 'pvc-2.1')
  cpSync(join(import.meta.dir, '../test/format-2'), folder, { recursive: true })
  writeFileSync(join(folder, 'image'), '')
  const { record } = (await images.reopen()).get('pvc-2')!
  expect(record).toMatchObject({ isLayered: true, notes: { mirror: { peer: 'b', forced: { epoch: 3, count: 1 } } } })
})

test('opens an ext4 image of format 3 with its snapshot and its ledger', async () => {
  await runDiskProgram(['tar', '-C', images.directory, '-xzf', join(import.meta.dir, '../test/format-3.tar.gz')])
  const image = (await images.reopen()).get('a')!
  await image.mount()
  await using folder = await image.openSnapshot('user-1')
  const found = [read(image), readFileSync(join(folder.path, 'file'), 'utf8'), await image.readLedger()]
  expect(found).toEqual(['present', 'earlier', '{"versions":[]}'])
  expect(await image.findsDamage(signal)).toBe(false)
}, 60_000)
