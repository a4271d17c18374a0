import { afterEach, beforeEach, describe, expect, test } from 'bun:test'
import {
  chmodSync,
  chownSync,
  closeSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { testAsRoot } from '../../../../test/lab/as-root.ts'
import { openBeneath, pathOf } from './open-beneath.ts'
import { bindSubPath, releaseSubPath } from './sub-path.ts'

let directory: string
let volume: string
let outside: string
let target: string

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'skein-sub-path-'))
  volume = join(directory, 'volume')
  outside = join(directory, 'outside')
  target = join(directory, 'target/0-0')
  for (const path of [volume, outside]) mkdirSync(path)
})
afterEach(() => {
  if (existsSync(target)) releaseSubPath(target)
  rmSync(directory, { recursive: true, force: true })
})

describe('a subPath', () => {
  testAsRoot('is made with the permissions of its volume, bound, and released without a file lost', async () => {
    chownSync(volume, 999, 998)
    chmodSync(volume, 0o2777)
    await bindSubPath(volume, 'a/./b/', target)
    const { uid, gid, mode } = statSync(join(volume, 'a/b'))
    expect([uid, gid, mode & 0o7777]).toEqual([999, 998, 0o2777])
    writeFileSync(join(target, 'file'), 'kept')
    releaseSubPath(target)
    expect(existsSync(target)).toBe(false)
    expect(readFileSync(join(volume, 'a/b/file'), 'utf8')).toBe('kept')
  })

  testAsRoot('may be a file, or lead over links that stay in the volume', async () => {
    mkdirSync(join(volume, '..data_1'))
    writeFileSync(join(volume, '..data_1/app.conf'), 'text')
    symlinkSync('..data_1', join(volume, '..data'))
    symlinkSync('..data/app.conf', join(volume, 'app.conf'))
    await bindSubPath(volume, 'app.conf', target)
    expect(readFileSync(target, 'utf8')).toBe('text')
  })

  testAsRoot(
    'on a frozen filesystem leaves the event loop free to thaw it',
    async () => {
      const image = join(directory, 'image')
      await Bun.$`mke2fs -q -t ext4 ${image} 8M && mount -o loop ${image} ${volume} && fsfreeze -f ${volume}`.quiet()
      // Thaws when its input ends, or fails after 20 s if this thread is blocked.
      const thaw = Bun.spawn(['sh', '-c', 'timeout 20 cat; r=$?; fsfreeze -u "$0"; exit $r', volume], { stdin: 'pipe' })
      try {
        const bound = bindSubPath(volume, 'new', target)
        expect(await Promise.race([bound, Bun.sleep(100)])).toBeUndefined()
        thaw.stdin.end()
        expect(await thaw.exited).toBe(0)
        await bound
        expect(readdirSync(volume)).toContain('new')
      } finally {
        await thaw.exited
        await Bun.$`umount ${volume}`
      }
    },
    60_000,
  )

  testAsRoot('that is missing in a read-only volume is named in the error', async () => {
    await Bun.$`mount -t tmpfs -o ro none ${volume}`
    const failure = await bindSubPath(volume, 'new', target).catch(String)
    await Bun.$`umount ${volume}`
    expect(failure).toContain('subPath "new" cannot be created or opened: EROFS')
  })

  testAsRoot('that is missing in a full volume says that the volume is full', async () => {
    await Bun.$`mount -t tmpfs -o nr_inodes=1 none ${volume}`
    const failure = await bindSubPath(volume, 'new', target).catch(String)
    await Bun.$`umount ${volume}`
    expect(failure).toContain('subPath "new" cannot be created or opened: the volume is full (ENOSPC)')
  })

  test.each(['../outside', '/etc', 'out/new', 'out', 'nowhere/new'])('%s never leads out', async (subPath) => {
    symlinkSync(outside, join(volume, 'out'))
    symlinkSync(join(directory, 'nowhere'), join(volume, 'nowhere'))
    await expect(bindSubPath(volume, subPath, target)).rejects.toThrow(/leads out of its volume|must be relative/)
    expect(readdirSync(outside)).toEqual([])
    expect(existsSync(join(directory, 'nowhere'))).toBe(false)
  })

  testAsRoot('whose folder is changed for a link again and again makes nothing outside', async () => {
    const [place, link] = [join(volume, 'place'), join(volume, 'link')]
    mkdirSync(place)
    symlinkSync(outside, link)
    // As a container would; it ends with its input.
    const script = `const { dlopen, ptr } = require('bun:ffi'); const [place, link] = process.argv.slice(1)
      const { renameat2 } = dlopen('libc.so.6', { renameat2: { args: ['i32', 'ptr', 'i32', 'ptr', 'u32'] } }).symbols
      const names = [place, link].map((name) => Buffer.from(name + '\\0')); const [here, exchange] = [-100, 2]
      const turn = () => { for (let i = 0; i < 500; i++) renameat2(here, ptr(names[0]), here, ptr(names[1]), exchange)
        setImmediate(turn) }
      process.stdin.on('end', () => process.exit()).resume(); process.stdout.write('ready'); turn()`
    const changer = Bun.spawn([process.execPath, '-e', script, place, link], { stdin: 'pipe', stdout: 'pipe' })
    await changer.stdout.getReader().read()
    let made = 0
    for (let count = 0; count < 500; count++) {
      try {
        await bindSubPath(volume, `place/${count}/x`, target)
        made++
        releaseSubPath(target)
      } catch {
        // It met the link, or nothing.
      }
    }
    changer.stdin.end()
    await changer.exited
    expect(readdirSync(outside)).toEqual([])
    expect(made).toBeGreaterThan(0)
  })
})

testAsRoot('what is open stays what it was, whatever its name becomes', () => {
  mkdirSync(join(volume, 'a/b'), { recursive: true })
  const fd = openBeneath(volume, ['a', 'b'])
  rmSync(join(volume, 'a'), { recursive: true })
  symlinkSync(outside, join(volume, 'a'))
  expect(() => writeFileSync(`${pathOf(fd)}/file`, '')).toThrow('ENOENT')
  closeSync(fd)
  expect(readdirSync(outside)).toEqual([])
})
