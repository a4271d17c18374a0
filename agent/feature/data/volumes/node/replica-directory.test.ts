import { afterEach, beforeEach, expect, test } from 'bun:test'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, realpathSync, renameSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { dataDirectoryAt } from '../../../../framework/data-directory.ts'
import { DiskImageStore } from '../image/store/store.ts'
import { applyReplicaDirectory, replicaDirectoryObstacle } from './replica-directory.ts'

let places: ReturnType<typeof dataDirectoryAt>
/** On another file system than the data directory. */
let disk: string
let second: string

beforeEach(() => {
  places = dataDirectoryAt(mkdtempSync(join(tmpdir(), 'skein-replica-')))
  mkdirSync(places.worker)
  disk = mkdtempSync('/dev/shm/skein-replica-')
  second = join(disk, 'volumes')
  mkdirSync(second)
})
afterEach(() => {
  for (const path of [places.root, disk]) rmSync(path, { recursive: true })
})

const openStore = () => DiskImageStore.open(places.volumeImages, undefined as never)
const newImage = {
  volume: 'pvc-1',
  mode: 'copied',
  claim: { namespace: 'a', name: 'b', uid: 'c' },
  sizeBytes: 1,
  epoch: 1,
} as const

test('the images go to the second disk, and return when the setting is removed', async () => {
  expect(await applyReplicaDirectory(places, second)).toBeUndefined()
  expect(realpathSync(places.volumeImages)).toBe(join(second, '.images'))
  expect(await applyReplicaDirectory(places, undefined)).toBeUndefined()
  await openStore()
  expect(realpathSync(places.volumeImages)).toStartWith(realpathSync(places.root))
})

test('while the disk is absent, no image is created below its mount point or on the system disk', async () => {
  await applyReplicaDirectory(places, second)
  renameSync(second, `${second}.unmounted`)
  mkdirSync(second)
  expect(await applyReplicaDirectory(places, second)).toContain('mount its disk')
  await expect((await openStore()).create(newImage)).rejects.toThrow('the disk of --replica-dir is absent')
  expect(readdirSync(second)).toEqual([])
  expect(existsSync(places.volumeImages)).toBe(false)

  rmSync(second, { recursive: true })
  renameSync(`${second}.unmounted`, second)
  expect(await applyReplicaDirectory(places, second)).toBeUndefined()
  expect((await openStore()).isAvailable).toBe(true)
})

test.each([
  ['a missing directory', () => join(disk, 'typo'), 'create that directory'],
  ['a mount point without its disk', () => places.root, 'same file system'],
])('%s holds nothing, and a corrected setting works', async (_, wrong, reason) => {
  expect(replicaDirectoryObstacle(places, wrong())).toContain(reason)
  expect(await applyReplicaDirectory(places, wrong())).toContain(reason)
  expect((await openStore()).isAvailable).toBe(false)
  expect(await applyReplicaDirectory(places, second)).toBeUndefined()
  expect((await openStore()).isAvailable).toBe(true)
})

test('existing images stay in use until they are moved with the printed commands', async () => {
  mkdirSync(join(places.volumeImages, 'pvc-1.1'), { recursive: true })
  for (const wanted of [second, undefined]) {
    const obstacle = await applyReplicaDirectory(places, wanted)
    expect(readdirSync(places.volumeImages)).toEqual(['pvc-1.1'])
    const commands = /skein uninstall, (.*) and skein install/.exec(obstacle!)![1]!.replace(', ', ' && ')
    await Bun.$`sh -c ${commands}`
    expect(await applyReplicaDirectory(places, wanted)).toBeUndefined()
    expect(readdirSync(places.volumeImages)).toEqual(['pvc-1.1'])
  }
})

test('the link that release 0.6.0 stores is recognised', async () => {
  mkdirSync(places.volumes)
  mkdirSync(join(second, '.images/pvc-1.1'), { recursive: true })
  symlinkSync(`${second}/./.images`, places.volumeImages)
  expect(await applyReplicaDirectory(places, undefined)).toContain(`volumes stay in ${second}/.images`)
  expect(await applyReplicaDirectory(places, second)).toBeUndefined()
})

test("an administrator's own link stays, also while it dangles", async () => {
  mkdirSync(places.volumes)
  symlinkSync(join(second, '.images'), places.volumeImages)
  expect(await applyReplicaDirectory(places, undefined)).toBeUndefined()
  mkdirSync(join(second, '.images'))
  expect(realpathSync(places.volumeImages)).toBe(join(second, '.images'))
})
