/** Two real mirror processes, with FUSE, a loop device and ext4. */
import { expect, setDefaultTimeout, test } from 'bun:test'
import { randomBytes } from 'node:crypto'
import { readFile, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { output } from '../../../test/lab/command.ts'
import { connectMirror } from './client.ts'
import { attachDevice } from './device.ts'
import { readHeader } from './metadata.ts'
import { Ledger } from './test/ledger.ts'
import { createMirror, Server } from './test/servers.ts'

setDefaultTimeout(120_000)

async function promote(server: Server, volume: string): Promise<string> {
  await server.control.request('close', volume, {})
  await server.control.request('openPrimary', volume, { ...server.files(volume), epoch: 2 })
  await server.control.request('continueAlone', volume, { epoch: 2, count: 1 })
  return server.mount(volume)
}

test('upgrades of both processes under writes, and then the death of the primary, lose nothing', async () => {
  await using a = await Server.create()
  await using b = await Server.create()
  await createMirror(a, b, 'v')
  const directory = await a.mount('v', { format: true })
  const large = randomBytes(5 << 20)
  await writeFile(join(directory, 'large'), large, { flush: true })
  const ledger = new Ledger(directory)
  for (const server of [a, b]) {
    await ledger.untilMore()
    await expect(server.control.upgrade({ executable: '/missing', argv: ['x'] })).rejects.toThrow('/missing')
    await ledger.untilMore()
    await server.upgrade('second')
    expect(server.control.status).toMatchObject({ build: 'second', pid: server.process.pid })
  }
  await ledger.untilMore()

  await a.kill()
  expect(await ledger.ended).toMatch(/EIO|EROFS/)
  await a.unmount('v')
  expect(await readFile('/proc/self/mounts', 'utf8')).not.toContain(a.directory)
  const promoted = await promote(b, 'v')
  await ledger.expectIn(promoted)
  expect(large.equals(await readFile(join(promoted, 'large')))).toBe(true)
  await b.unmount('v')
  await b.control.request('close', 'v', {})
  await output(['fsck.ext4', '-fn', b.files('v').image])
  expect(await readFile('/proc/self/mounts', 'utf8')).not.toContain(b.directory)
})

test('held requests survive an upgrade, continue alone when allowed, and fail when the volume is closed', async () => {
  await using a = await Server.create()
  await using b = await Server.create()
  await createMirror(a, b, 'v')
  await createMirror(a, b, 'w')
  const ledgers = [new Ledger(await a.mount('v', { format: true })), new Ledger(await a.mount('w', { format: true }))]
  for (const ledger of ledgers) await ledger.untilMore()
  await b.kill()
  await a.untilStatus('v', { link: 'absent', isServing: false })
  await a.untilStatus('w', { link: 'absent', isServing: false })
  await a.upgrade('second')
  const held = ledgers[1]!.confirmed

  await a.control.request('continueAlone', 'v', { epoch: 1, count: 2 })
  await ledgers[0]!.untilMore()
  expect(await ledgers[0]!.stop()).toBe('')
  await a.control.request('close', 'w', {})
  expect(await ledgers[1]!.ended).toMatch(/EIO|EROFS/)
  expect(ledgers[1]!.confirmed).toBe(held)
  await a.unmount('w')
  expect(await readFile('/proc/self/mounts', 'utf8')).not.toContain(a.files('w').device)
  expect(await output(['losetup'])).not.toContain(a.files('w').device)
})

test('a volume grows, and its standby leaves', async () => {
  await using a = await Server.create()
  await using b = await Server.create()
  await createMirror(a, b, 'v')
  const loop = await attachDevice(a.files('v').device)
  for (const server of [b, a]) await output(['fallocate', '--length', '48M', server.files('v').image])
  await a.control.request('grow', 'v', { sizeBytes: 48 << 20 })
  expect(await attachDevice(a.files('v').device)).toBe(loop)
  expect(Number(await output(['blockdev', '--getsize64', loop]))).toBe(48 << 20)

  await b.control.request('leave', 'v', {})
  await a.untilStatus('v', (status) => status.header.isAlone && status.isServing)
  await b.control.request('close', 'v', {})
  expect(await readHeader(b.files('v').metadata)).toMatchObject({ isOutdated: true, geometry: { sizeBytes: 48 << 20 } })
})

test('one process has the socket, refuses wrong requests, and exits only when it is idle', async () => {
  await using a = await Server.create()
  expect((await stat(a.socketPath)).mode & 0o777).toBe(0o600)
  expect(await a.spawn().exited).toBe(0)
  await a.createImage('v', 8, false)
  const request = a.control.request.bind(a.control)
  const primary = { ...a.files('v'), epoch: 1 }
  await expect(request('openPrimary', 'v', primary)).rejects.toMatchObject({ code: 'inconsistent' })
  await request('openStandby', 'v', a.files('v'))
  await expect(request('openPrimary', 'v', primary)).rejects.toThrow('is open as a standby')
  await expect(request('later' as 'close', 'v', {})).rejects.toThrow('does not know the request later')
  expect(await a.control.exitIfIdle()).toBe(false)
  await request('close', 'v', {})
  expect(a.control.status.volumes).toEqual({})
  expect(await a.control.exitIfIdle()).toBe(true)
  await expect(connectMirror(a.socketPath)).rejects.toThrow('no connection')
})
