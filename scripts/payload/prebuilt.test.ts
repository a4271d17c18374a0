import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { replaceFile } from '../inputs/cache.ts'
import { runtimeGoPins } from './go-pins.ts'
import { copyPrograms } from './prebuilt.ts'

const scratch = mkdtempSync(join(tmpdir(), 'skein-prebuilt-'))
afterAll(() => rmSync(scratch, { recursive: true }))
const runc = runtimeGoPins.find(({ name }) => name === 'runc')!

function copy(path: string, script: string): string[] {
  const [unpacked, output] = [mkdtempSync(join(scratch, 'in-')), mkdtempSync(join(scratch, 'out-'))]
  replaceFile(join(unpacked, path), `#!/bin/sh\n${script}\n`)
  replaceFile(join(unpacked, 'usr/share/doc/runc/copyright'), 'Apache-2.0')
  copyPrograms(runc, unpacked, output, '/bundled')
  return readdirSync(output).sort()
}

test('a prebuilt program is taken only if it starts with the bundled libraries', () => {
  expect(copy('usr/sbin/runc', '[ $LD_LIBRARY_PATH = /bundled ]')).toEqual(['licence', 'runc'])
  expect(() => copy('usr/sbin/runc', 'echo missing library >&2; exit 127')).toThrow('missing library')
  expect(() => copy('opt/runc', 'true')).toThrow('has no program runc')
})
