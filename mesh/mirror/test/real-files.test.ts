/** The simulation has tiny regions and its own disks. This test has the real geometry, on sparse files of Linux. */
import { dlopen } from 'bun:ffi'
import { expect, test } from 'bun:test'
import { randomBytes } from 'node:crypto'
import { type FileHandle, mkdtemp, open, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { geometryFor } from '../geometry.ts'
import type { Message } from '../message.ts'
import type { Files, ImageFile, Link, Receiver } from '../ports.ts'
import { Primary } from '../primary.ts'
import { formatMetadata } from '../replica.ts'
import { Standby } from '../standby.ts'

const { symbols: libc } = dlopen('libc.so.6', {
  fallocate: { args: ['i32', 'i32', 'i64', 'i64'], returns: 'i32' },
  lseek: { args: ['i32', 'i64', 'i32'], returns: 'i64' },
  posix_fadvise: { args: ['i32', 'i64', 'i64', 'i32'], returns: 'i32' },
})
const [punchHoleAndKeepSize, seekData, dontNeed] = [3, 3, 4]
const geometry = geometryFor(100 * 2 ** 30)

const portOf = (file: FileHandle): ImageFile => ({
  read: async (offset, into) => expect((await file.read(into, 0, into.length, offset)).bytesRead).toBe(into.length),
  write: async (offset, data) =>
    expect((await file.write(data, 0, data.length, offset)).bytesWritten).toBe(data.length),
  sync: () => file.datasync(),
  dropCache: async (range) =>
    expect(libc.posix_fadvise(file.fd, range?.offset ?? 0, range?.length ?? 0, dontNeed)).toBe(0),
  discard: async (offset, length) => expect(libc.fallocate(file.fd, punchHoleAndKeepSize, offset, length)).toBe(0),
  size: async () => (await file.stat()).size,
  nextData: async (offset) => {
    const found = Number(libc.lseek(file.fd, offset, seekData))
    return found < 0 ? Infinity : found
  },
})

test('a sparse image of 100 GiB is mirrored, repaired and promoted', async () => {
  await using cleanup = new AsyncDisposableStack()
  const directory = await mkdtemp(join(tmpdir(), 'skein-mirror-'))
  cleanup.defer(() => rm(directory, { recursive: true }))
  const create = async (imageId: string, isConsistent: boolean): Promise<Files & { handle: FileHandle }> => {
    const handle = cleanup.use(await open(join(directory, imageId), 'w+'))
    await handle.truncate(geometry.sizeBytes)
    const metadata = portOf(cleanup.use(await open(join(directory, `${imageId}.metadata`), 'w+')))
    await formatMetadata(metadata, { volumeId: 'v', geometry, imageId, isConsistent })
    return { image: portOf(handle), metadata, handle }
  }
  const [a, b] = [await create('a', true), await create('b', false)]
  const [early, late] = [randomBytes(8192), randomBytes(8192)]
  const [earlyOffset, lateOffset] = [50 * 2 ** 30, geometry.sizeBytes - late.length]
  await a.image.write(earlyOffset, early)

  const primary = await Primary.open(a, 1)
  const standby = await Standby.open(b)
  const linkTo = (receiver: () => Receiver): Link => ({
    send: (message: Message) => {
      const copy = 'bytes' in message ? { ...message, bytes: Uint8Array.from(message.bytes) } : message
      setImmediate(() => receiver().receive(copy))
    },
    close: () => {},
  })
  await primary.continueAlone({ epoch: 1, count: 1 })
  const far: Receiver = standby.accept(linkTo(() => near))
  const near: Receiver = primary.connect(linkTo(() => far))
  while (primary.status.standby !== 'in-sync') await primary.nextChange()
  await primary.flush()
  for (let count = 0; count < 2; count++) primary.sweep()

  const region = earlyOffset / geometry.regionBytes
  expect(await primary.check(region)).toBe('equal')
  await a.image.write(earlyOffset, Buffer.from('damage'))
  expect(await primary.check(region)).toBe('primary-repaired')
  await primary.write(lateOffset, late)
  await primary.discard(earlyOffset, 4096)
  await primary.flush()
  await Promise.all([primary.close(), standby.close()])

  const promoted = await Primary.open(b, 2)
  await promoted.continueAlone({ epoch: 2, count: 1 })
  const found = Buffer.alloc(8192)
  await promoted.read(earlyOffset, found)
  expect(found).toEqual(early.fill(0, 0, 4096))
  await promoted.read(lateOffset, found)
  expect(found).toEqual(late)
  expect((await b.handle.stat()).blocks * 512).toBeLessThan(1 << 20)
}, 120_000)
