import { Database } from 'bun:sqlite'
import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ViewDatabase } from './database.ts'

const folder = mkdtempSync(join(tmpdir(), 'skein-view-database-'))
afterAll(() => rmSync(folder, { recursive: true }))

test('a write-ahead log that grew while a reader held it back shrinks afterwards', () => {
  const file = join(folder, 'view.sqlite')
  const logMiB = () => statSync(`${file}-wal`).size / 2 ** 20
  using database = new ViewDatabase(file).database
  database.run('CREATE TABLE filler(bytes BLOB)')
  const write = (bytes: number) => database.run('INSERT INTO filler VALUES(zeroblob(?))', [bytes])
  using reader = new Database(file, { readonly: true })
  reader.run('BEGIN; SELECT count(*) FROM filler')
  for (let count = 0; count < 24; count++) write(2 ** 20)
  expect(logMiB()).toBeGreaterThan(24)

  reader.run('COMMIT')
  // The first write makes the checkpoint, and the second starts the log again.
  for (let count = 0; count < 2; count++) write(1)
  expect(logMiB()).toBeLessThanOrEqual(16)
})
