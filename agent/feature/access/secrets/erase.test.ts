import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { dataDirectoryAt } from '../../../framework/data-directory.ts'
import { leftoversIn } from './erase.ts'

const directory = dataDirectoryAt(mkdtempSync(join(tmpdir(), 'skein-leftovers-')))
afterAll(() => rmSync(directory.root, { recursive: true }))

test('an erasure reports the copy of the state that an interrupted support bundle left', async () => {
  await Bun.write(directory.view, '')
  expect(leftoversIn(directory)).toEqual([])
  await Bun.write(join(directory.stateCopy, 'view.sqlite'), '')
  expect(leftoversIn(directory)).toEqual([directory.stateCopy])
})
