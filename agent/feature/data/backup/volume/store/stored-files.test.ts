import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { RateLimit } from '../../../../../../mesh/concurrency/rate-limit.ts'
import { folderAt } from '../../destination/folder.ts'
import { storedFiles } from './stored-files.ts'

const root = mkdtempSync(join(tmpdir(), 'skein-stored-'))
afterAll(() => rmSync(root, { recursive: true }))

test('a node that appends can neither change nor remove a file, nor leave its repository', async () => {
  const files = storedFiles((work) => work(folderAt(root)), 'a/b/c', new RateLimit(() => undefined), 'append')
  const content = Buffer.from('content')
  const file = `data/${Bun.SHA256.hash(content, 'hex')}`
  await files.write(file, content)
  await expect(files.write(file, Buffer.from('other'))).rejects.toThrow('does not match')
  await expect(files.write('config', content)).rejects.toThrow('append-only')
  await expect(files.remove(file)).rejects.toThrow('append-only')
  await expect(async () => files.remove('locks/../config')).toThrow('not the name')
  await expect(files.list('..')).rejects.toThrow('not the name')
  expect(String(await files.read(file, { start: 1, end: 3 }))).toBe('on')
})

test('uploads share the rate', async () => {
  let lastDelayMs = 0
  const limit = new RateLimit(
    () => 10,
    async (ms) => {
      lastDelayMs = ms
    },
  )
  await Promise.all([1, 2].map(() => Array.fromAsync(limit.paced(new Uint8Array(3000)))))
  expect(Math.round(lastDelayMs / 60_000)).toBe(10)
})
