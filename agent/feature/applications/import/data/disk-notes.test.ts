import { expect, test } from 'bun:test'
import { join } from 'node:path'
import { spaceNotes } from './disk-notes.ts'

test('copies that do not fit are reported before Skein has a data directory', () => {
  const directory = join(import.meta.dir, 'absent/storage')
  expect(spaceNotes(directory, 2 ** 70)).toMatchObject([{ subject: import.meta.dir }])
  expect(spaceNotes(directory, 0)).toEqual([])
})
