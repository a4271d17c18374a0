import { expect, test } from 'bun:test'
import { blockHashes, differences } from './blocks.ts'

test('differences are relative to a view, and not to its buffer', () => {
  const own = Uint8Array.of(9, 9, 1, 1, 2, 2, 3, 3).subarray(2)
  const theirs = blockHashes(Uint8Array.of(1, 1, 0, 0, 3, 3), 2)
  expect(differences(100, own, theirs, 2)).toEqual([{ type: 'write', offset: 102, bytes: Uint8Array.of(2, 2) }])
})
