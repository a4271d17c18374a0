import { expect, test } from 'bun:test'
import { bufferBytes, maxConnections } from './capacity.ts'

test('the connection limit follows the memory, the buffers and the limit of open files', () => {
  const limit = (gib: number, headBytes = 0, maxFiles = 1e6) =>
    maxConnections({ memoryBytes: gib * 2 ** 30, maxFiles }, bufferBytes(headBytes))
  expect([limit(1), limit(1, 2 ** 30), limit(64), limit(64, 0, 4096)]).toEqual([3640, 1985, 65_000, 1792])
})
