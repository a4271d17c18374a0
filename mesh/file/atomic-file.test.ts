import { afterEach, beforeEach, expect, spyOn, test } from 'bun:test'
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { writeAtomically, writeAtomicallySync } from './atomic-file.ts'

let directory: string
let path: string
const read = (file = path): string => readFileSync(file, 'utf8')

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'skein-atomic-'))
  path = join(directory, 'file')
  writeAtomicallySync(path, 'old', { sync: 'none' })
})
afterEach(() => rmSync(directory, { recursive: true }))

test('a failed write leaves only the old file', async () => {
  const written = writeAtomically(path, async (file) => {
    await file.writeFile('half')
    throw new Error('source lost')
  })
  await expect(written).rejects.toThrow('source lost')
  expect([read(), readdirSync(directory)]).toEqual(['old', ['file']])
})

test('the last of many concurrent writes wins', async () => {
  await Promise.all(Array.from({ length: 20 }, (_, at) => writeAtomically(path, 'x'.repeat(20 - at), { sync: 'none' })))
  expect(read()).toBe('x')
})

test('a link under the temporary name is not followed, and files are private by default', async () => {
  const other = join(directory, 'other')
  writeFileSync(other, 'other')
  symlinkSync(other, `${path}.new`)
  await writeAtomically(path, 'new')
  expect([read(), read(other), statSync(path).mode & 0o777]).toEqual(['new', 'other', 0o600])
  await writeAtomically(path, 'new', { mode: 0o666 })
  expect(statSync(path).mode & 0o777).toBe(0o666)
})

test.each([
  ['all', ['old', 'new']],
  ['content', ['old']],
  ['none', []],
] as const)('sync: %s syncs while the file is %j', async (sync, expected) => {
  await using handle = await open(path)
  const seen: string[] = []
  using _sync = spyOn(Object.getPrototypeOf(handle), 'sync').mockImplementation(async () => seen.push(read()))
  await writeAtomically(path, 'new', { sync })
  expect(seen).toEqual([...expected])
})
