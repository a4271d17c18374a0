import { expect, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { userRangeOf } from './user-namespace.ts'

test('a pod keeps its users while it has a folder, and shares them with no other', () => {
  const directory = mkdtempSync(join(tmpdir(), 'skein-user-range-'))
  const [a, b] = ['a', 'b'].map((uid) => userRangeOf(directory, uid))
  expect(userRangeOf(directory, 'a')).toEqual(a!)
  expect(b!.firstId).toBe(a!.firstId + a!.count)
  rmSync(join(directory, 'a'), { recursive: true })
  expect(userRangeOf(directory, 'c')).toEqual(a!)
  rmSync(directory, { recursive: true })
})
