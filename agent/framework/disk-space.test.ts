import { afterAll, beforeAll, expect, test } from 'bun:test'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { testAsRoot } from '../../test/lab/as-root.ts'
import { output } from '../../test/lab/command.ts'
import { hasRoot } from '../../test/lab/root.ts'
import { assertFreeSpace, noteFullDisk } from './disk-space.ts'

let disk: string

beforeAll(async () => {
  disk = await mkdtemp(join(tmpdir(), 'skein-disk-room-'))
  if (hasRoot) await output(['mount', '-t', 'tmpfs', '-o', 'size=20m', 'skein-test', disk])
})
afterAll(async () => {
  if (hasRoot) await output(['umount', disk])
  await rm(disk, { recursive: true })
})

testAsRoot('a disk that is too small for a new node is named, with what is needed', async () => {
  await expect(assertFreeSpace(disk)).rejects.toThrow(`20 MB are free at ${disk}, and a new node needs 268 MB`)
})

test('any other disk will do', async () => {
  await assertFreeSpace(import.meta.dir)
})

testAsRoot('an error names the disk only if it is full', async () => {
  const error = new Error('disk I/O error')
  await noteFullDisk(error, disk)
  await output(['fallocate', '-l', '20M', join(disk, 'ballast')])
  await noteFullDisk(error, disk)
  expect(error.message).toBe(`disk I/O error; the disk of ${disk} is full: free some space`)
})
