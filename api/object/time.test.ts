import { expect, test } from 'bun:test'
import { timestamp } from './time.ts'

test('a timestamp does not depend on the previous call', () => {
  const seconds = [0, 999, 1000, 999].map((ms) => timestamp(ms).slice(-3))
  expect(seconds).toEqual(['00Z', '00Z', '01Z', '00Z'])
  expect(() => timestamp(Number.NaN)).toThrow(RangeError)
})
