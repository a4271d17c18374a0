import { afterAll, expect, test } from 'bun:test'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { run } from '../inputs/run.ts'
import { extractPackage } from './extract.ts'

const scratch = mkdtempSync(join(tmpdir(), 'skein-extract-'))
afterAll(() => rmSync(scratch, { recursive: true }))

test.each(['xz', 'zstd', 'gzip', 'none'])('unpacks what dpkg-deb packed with %s', (compression) => {
  const [source = '', file = '', unpacked = ''] = ['source', 'a.deb', 'unpacked'].map((name) =>
    join(scratch, compression, name),
  )
  mkdirSync(join(source, 'DEBIAN'), { recursive: true })
  writeFileSync(join(source, 'DEBIAN/control'), 'Package: a\nVersion: 1\nArchitecture: all\n')
  writeFileSync(join(source, 'program'), 'odd', { mode: 0o700 })
  symlinkSync('program', join(source, 'link'))
  run(['dpkg-deb', '--nocheck', `-Z${compression}`, '--build', source, file])
  extractPackage(file, unpacked)
  expect(readFileSync(join(unpacked, 'link'), 'utf8')).toBe('odd')
  expect(statSync(join(unpacked, 'program')).mode & 0o777).toBe(0o700)
})

test('names a file that is no package', () => {
  expect(() => extractPackage(import.meta.path, scratch)).toThrow('is not a Debian package')
})
