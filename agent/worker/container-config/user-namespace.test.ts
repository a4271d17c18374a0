import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { userRangeOf } from './user-namespace.ts'

const root = mkdtempSync(join(tmpdir(), 'skein-user-range-'))
const newNode = () => mkdtempSync(join(root, 'node-'))
afterAll(() => rmSync(root, { recursive: true }))

test('a pod keeps its range, and shares it with no other pod of the node', () => {
  const node = newNode()
  const firstIds = () => Array.from({ length: 200 }, (_, index) => userRangeOf(node, `pod-${index}`).firstId)
  const assigned = firstIds()
  expect(new Set(assigned).size).toBe(200)
  expect(Math.max(...assigned) + 65_536).toBeLessThan(2 ** 31)
  expect(firstIds()).toEqual(assigned)
})

test('the first pods of two nodes get different ranges', () => {
  expect(userRangeOf(newNode(), 'a')).not.toEqual(userRangeOf(newNode(), 'b'))
})
