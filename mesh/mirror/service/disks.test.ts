/** Real mirror processes on disks that are damaged, full or failing. */
import { expect, setDefaultTimeout, test } from 'bun:test'
import { randomBytes } from 'node:crypto'
import { readFile, rm, stat, statfs, symlink } from 'node:fs/promises'
import { join } from 'node:path'
import { output } from '../../../test/lab/command.ts'
import { SmallDisk } from '../../../test/lab/small-disk.ts'
import { createMetadata } from './metadata.ts'
import { createMirror, link, openVolume, overwrite, Server } from './test/servers.ts'

setDefaultTimeout(120_000)

test('a check repairs a damaged block on each side', async () => {
  await using a = await Server.create()
  await using b = await Server.create()
  await createMirror(a, b, 'v', 8)
  const content = randomBytes(8 << 20)
  await overwrite(a.files('v').device, 0, content)
  // An upgrade clears the write intents at once. A check skips marked regions.
  await a.upgrade('second')
  const check = async (): Promise<unknown> => {
    await a.control.request('check', 'v', { fromRegion: 0 })
    await a.untilStatus('v', (status) => status.check?.nextRegion === 2)
    return a.status('v')!.check
  }
  expect(await check()).toMatchObject({ regions: 2, repairedRegions: 0, damagedRegions: 0 })
  // The standby has stored its hashes when it has settled.
  await b.upgrade('second')
  await overwrite(a.files('v').image, 1 << 20, randomBytes(4096))
  await overwrite(b.files('v').image, 5 << 20, randomBytes(4096))
  expect(await check()).toMatchObject({ repairedRegions: 2, damagedRegions: 0 })
  await a.upgrade('third')
  for (const server of [a, b]) expect(content.equals(await readFile(server.files('v').image))).toBe(true)
})

test('a resync zeroes old data, and the image stays fully allocated', async () => {
  await using a = await Server.create()
  await using b = await Server.create()
  await openVolume(a, b, 'v', 8)
  await overwrite(b.files('v').image, 0, randomBytes(3 << 20))
  await link(a, b, 'v')
  await a.untilStatus('v', { link: 'in-sync' })
  await output(['cmp', a.files('v').image, b.files('v').image])
  expect((await stat(b.files('v').image)).blocks * 512).toBeGreaterThanOrEqual(8 << 20)
})

test('a full disk holds a write until there is space, and a failed disk stays stopped across an upgrade', async () => {
  await using cleanup = new AsyncDisposableStack()
  const a = cleanup.use(await Server.create())
  const directory = join(a.directory, 'disk')
  const disk = await SmallDisk.mount(directory, 16)
  cleanup.defer(() => a.kill().then(() => disk.unmount()))
  const files = { ...a.files('v'), store: join(directory, 'store') }
  await output(['truncate', '--size', '8M', join(directory, 'image'), join(a.directory, 'healthy')])
  await Bun.write(files.store, '')
  await symlink(join(directory, 'image'), files.image)
  await createMetadata(files, { volumeId: 'v', isConsistent: true, isAlone: true })
  await a.control.request('openPrimary', 'v', { ...files, epoch: 1 })

  await overwrite(files.device, 4 << 20, randomBytes(4096))
  // The rest of the disk is the agent's, but a block that the image has can be overwritten.
  const { bavail, bsize } = await statfs(directory)
  await output(['fallocate', '--length', `${bavail * bsize - 200_000}`, join(directory, 'other')])
  await Bun.sleep(1000)
  await overwrite(files.device, 4 << 20, randomBytes(4096))
  const small = overwrite(files.device, 5 << 20, randomBytes(4096))
  await a.untilStatus('v', { isDiskFull: true })
  await rm(join(directory, 'other'))
  await small

  await disk.fill()
  const waiting = overwrite(files.device, 0, randomBytes(1 << 20))
  await a.untilStatus('v', { isDiskFull: true })
  await disk.free()
  await waiting
  await output(['fallocate', '--punch-hole', '--length', '8M', files.device])
  expect((await stat(files.image)).blocks).toBe(0)

  disk.shutDown()
  const held = overwrite(files.device, 0, randomBytes(4096)).catch(() => 'failed')
  await a.untilStatus('v', ({ stopReason }) => stopReason?.code === 'disk-failed')
  // Like a disk that works again, but has lost writes.
  await output(['ln', '--symbolic', '--force', 'healthy', files.image])
  await a.upgrade('second')
  expect(a.status('v')).toMatchObject({ isServing: false, stopReason: { code: 'disk-failed' } })
  expect(Bun.peek.status(held)).toBe('pending')
  await a.control.request('close', 'v', {})
  expect(await held).toBe('failed')
})
