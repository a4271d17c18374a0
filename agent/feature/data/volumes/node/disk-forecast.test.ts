import { expect, test } from 'bun:test'
import { isAtRisk } from './disk-forecast.ts'

test.each([
  ['a large request on an empty disk', 800, 10, 5000, false, false],
  ['less than a fifth is free', 190, 0, 5000, false, true],
  ['two more such days would fill the disk', 500, 260, 5000, false, true],
  ['the volumes fit even when they are full', 190, 100, 400, false, false],
  ['a deleted volume does not grow', 190, 0, 5000, true, false],
])('the risk of a full disk: %s', (_, freeBytes, grownBytes, fileBytes, isTrashed, expected) => {
  const images = [{ volume: 'v', pvc: 'shop/db', isTrashed, fileBytes, allocatedBytes: 300 }]
  expect(isAtRisk({ freeBytes, totalBytes: 1000, grownBytes, images })).toBe(expected)
})
