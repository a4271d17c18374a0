/** Real mirror processes on disks that are damaged, full or failing. */
import { expect, setDefaultTimeout, test } from 'bun:test'
import { randomBytes } from 'node:crypto'
import { readFile, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { output } from '../../../test/lab/command.ts'
import { SmallDisk } from '../../../test/lab/small-disk.ts'
import { createMetadata } from './metadata.ts'
import { createMirror, overwrite, Server } from './test/servers.ts'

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

test('a full disk holds a write until there is space, and a failed disk stays stopped across an upgrade', async () => {
  await using cleanup = new AsyncDisposableStack()
  const a = cleanup.use(await Server.create())
  const directory = join(a.directory, 'disk')
  const disk = await SmallDisk.mount(directory, 16)
  cleanup.defer(() => a.kill().then(() => disk.unmount()))
  const files = { ...a.files('v'), image: join(directory, 'image'), isSparse: true }
  await output(['truncate', '--size', '8M', files.image])
  await createMetadata(files, { volumeId: 'v', isConsistent: true, isAlone: true })
  await a.control.request('openPrimary', 'v', { ...files, epoch: 1 })

  await disk.fill()
  const waiting = overwrite(files.device, 0, randomBytes(1 << 20))
  await a.untilStatus('v', { isDiskFull: true })
  await disk.free()
  await waiting
  await output(['fallocate', '--punch-hole', '--length', '1M', files.device])
  expect((await stat(files.image)).blocks).toBe(0)

  disk.shutDown()
  const held = overwrite(files.device, 0, randomBytes(4096)).catch(() => 'failed')
  await a.untilStatus('v', ({ stopReason }) => stopReason?.code === 'disk-failed')
  await a.upgrade('second')
  expect(a.status('v')).toMatchObject({ isServing: false, stopReason: { code: 'disk-failed' } })
  expect(Bun.peek.status(held)).toBe('pending')
  await a.control.request('close', 'v', {})
  expect(await held).toBe('failed')
})
