/** Power cuts, write errors and a hanging filesystem, below real images. */
import { afterEach, beforeEach, expect, setDefaultTimeout, test } from 'bun:test'
import { statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { within } from '../../../../../mesh/clock/deadline.ts'
import { runDiskProgram } from '../../../../../mesh/program/program.ts'
import { failureOf } from '../../../../../test/lab/failure.ts'
import { SmallDisk } from '../../../../../test/lab/small-disk.ts'
import { readBlockFile, writeBlockFile } from './block-file.ts'
import type { Image } from './image.ts'
import { releaseImages } from './loop.ts'
import { DiskImageStore } from './store.ts'
import { hostPrograms, type RealImages, realImages } from './test/real-images.ts'

setDefaultTimeout(120_000)
let images: RealImages
let disk: SmallDisk
let image: Image

beforeEach(async () => {
  images = await realImages()
  disk = await SmallDisk.mount(images.directory, 1500)
  image = await images.mounted('a')
  await image.createData()
})
afterEach(async () => {
  await releaseImages(images.directory)
  await disk.detach()
  await images.close()
  await Bun.file(`${images.directory}.img`).delete()
})

const file = () => join(image.dataPath, '../file.json')
const read = async () => (await readBlockFile(file())).trimEnd()

test('a block file is overwritten while it fits, and survives a power cut', async () => {
  writeFileSync(file(), 'of an earlier release')
  const inodes: number[] = []
  for (const text of ['short', 'é'.repeat(2049), 'a'.repeat(4096), 'last']) {
    await writeBlockFile(file(), text)
    expect(await read()).toBe(text)
    inodes.push(statSync(file()).ino)
  }
  expect(inodes.map((inode) => inode === inodes.at(-1))).toEqual([false, false, true, true])
  disk.shutDown()
  await releaseImages(images.directory)
  await disk.remount()
  await (await images.reopen()).get('a')!.mount()
  expect(await read()).toBe('last')
})

test('write errors are reported, and a block file keeps its stored text', async () => {
  await writeBlockFile(file(), 'stored')
  writeFileSync(join(image.dataPath, 'orders'), Buffer.alloc(100_000))
  disk.shutDown()
  expect(await failureOf(writeBlockFile(file(), 'lost'))).toMatchObject({ code: 'EIO' })
  expect(await read()).toBe('stored')
  expect(String(await failureOf(image.acceptIncoming('one')))).toContain('cannot flush')
  expect(String(await failureOf(image.takeVersion('one')))).toContain('cannot create the snapshot')
})

test('calls that hang on one image do not hold up another', async () => {
  const other = await images.mounted('b')
  await other.createData()
  const names = ['one', 'two', 'three']
  await runDiskProgram(['fsfreeze', '--freeze', image.dataPath])
  const hanging = Promise.all(names.map((name) => image.takeVersion(name)))
  try {
    // The test's own timeout would leave the filesystem frozen.
    await within(60_000, other.takeVersion('one'), () => new Error('the other image is held up'))
    expect(Bun.peek.status(hanging)).toBe('pending')
  } finally {
    await runDiskProgram(['fsfreeze', '--unfreeze', image.dataPath])
  }
  await hanging
  expect((await image.snapshots()).map(({ name }) => name).sort()).toEqual(names.sort())
})

test("on another disk than the agent's, a program takes the snapshot, because a blocked thread would prevent a restart", async () => {
  const failing = async () => ({ ...(await hostPrograms()), btrfs: ['false'] })
  const snapshot = async (agentDirectory: string) => {
    const store = await DiskImageStore.open(images.directory, failing, agentDirectory)
    return store.get('a')!.takeVersion('one')
  }
  expect(String(await failureOf(snapshot(join(images.directory, '..'))))).toContain('false')
  await snapshot(images.directory)
  expect((await image.snapshots()).map(({ name }) => name)).toEqual(['one'])
})
