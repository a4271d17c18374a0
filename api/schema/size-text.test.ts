import { expect, test } from 'bun:test'
import { sizeText } from './size-text.ts'

test('a size has the largest unit that fits', () => {
  expect([undefined, 0, 999, 1000, 2e9, 5e15].map((bytes) => sizeText(bytes)).join()).toBe(
    '-,0 B,999 B,1.0 kB,2.0 GB,5000.0 TB',
  )
  expect([sizeText(1536, 'binary'), sizeText(10 * 2 ** 30, 'quantity')]).toEqual(['1.5 KiB', '10Gi'])
})
