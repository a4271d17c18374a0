import '../../../../../test/lab/needs-root.ts'
import { expect, test } from 'bun:test'
import { closeSync, mkdtempSync, openSync, realpathSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { runDiskProgram } from '../../../../../mesh/program/program.ts'
import { until } from '../../../../../test/lab/until.ts'
import { allocateFile, attachLoop } from './btrfs/allocation.ts'
import { loopsBelow, releaseImages } from './loop.ts'

test("the loop device of another mount namespace's file with the same path is left alone", async () => {
  const directory = realpathSync(mkdtempSync(join(tmpdir(), 'skein-loops-')))
  const path = join(directory, 'image')
  await allocateFile(path, 2 ** 20)
  const script = 'mount -t tmpfs none $0 && truncate -s 1M $0/image && losetup --find --show $0/image && read _'
  const other = Bun.spawn(['unshare', '--mount', 'sh', '-c', script, directory], { stdin: 'pipe' })
  const foreign = new TextDecoder().decode((await other.stdout.getReader().read()).value).trim()
  try {
    const own = await attachLoop(path)
    expect(loopsBelow(directory)).toEqual([own])
    await releaseImages(directory)
    expect(await runDiskProgram(['losetup', foreign])).toContain(path)
    expect(loopsBelow(directory)).toEqual([])
  } finally {
    await releaseImages(directory)
    await runDiskProgram(['losetup', '--detach', foreign])
    await other.stdin.end()
    await other.exited
    rmSync(directory, { recursive: true })
  }
})

test('the release waits for a program that still has the device open', async () => {
  const directory = realpathSync(mkdtempSync(join(tmpdir(), 'skein-loops-')))
  await allocateFile(join(directory, 'image'), 2 ** 20)
  const device = await attachLoop(join(directory, 'image'))
  const user = openSync(device, 'r')
  const left = releaseImages(directory).then(() => loopsBelow(directory))
  await until('the detach is pending', async () =>
    (await runDiskProgram(['losetup', '-nO', 'AUTOCLEAR', device])).includes('1'),
  )
  closeSync(user)
  expect(await left.finally(() => rmSync(directory, { recursive: true }))).toEqual([])
})
