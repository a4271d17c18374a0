import '../../../../../test/lab/needs-root.ts'
import { expect, test } from 'bun:test'
import { mkdtempSync, realpathSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { runDiskProgram } from '../../../../../mesh/program/program.ts'
import { allocateFile, attachLoop, loopsBelow, releaseImages } from './loop.ts'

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
