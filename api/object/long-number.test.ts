import { expect, test } from 'bun:test'
import { copyJson, isEqualJson, isObject } from './json-value.ts'
import { LongNumber, parseExactJson } from './long-number.ts'

test.each([
  '9007199254740993',
  '-9007199254740993',
  '9223372036854775807',
  '-9223372036854775808',
  '{"a":[9007199254740993,{"b": -9007199254740993}],"c":"9007199254740993","__proto__":1}',
  '{"a":9007199254740991,"b":1.25,"c":0}',
])('%s is written as it was read', (text) => {
  expect(JSON.stringify(parseExactJson(text))).toBe(text.replaceAll(' ', ''))
})

test('beyond 64 bits, and where there is a fraction, Go has a double too', () => {
  expect(parseExactJson('[9223372036854775808,1234567890123456.5,1e20]')).toEqual([2 ** 63, 1234567890123456.5, 1e20])
})

test('a plain number equals the long number that it becomes when it is stored', () => {
  const nanoseconds = 1_798_715_080_123 * 1e6
  const stored = parseExactJson(JSON.stringify(nanoseconds))
  expect(stored).toBeInstanceOf(LongNumber)
  expect([isEqualJson(nanoseconds, stored), isEqualJson(stored, nanoseconds)]).toEqual([true, true])
  expect(isEqualJson(2 ** 53, parseExactJson('9007199254740993'))).toBe(false)
  expect(isEqualJson(stored, String(stored))).toBe(false)
})

test('a long number is reckoned with as the nearest one, and is no object', () => {
  const [one, same, next] = parseExactJson('[9007199254740993,9007199254740993,9007199254740995]') as LongNumber[]
  expect(one).toBeInstanceOf(LongNumber)
  expect([Number(one) * 2, isObject(one), copyJson(one)]).toEqual([2 ** 54, false, one])
  expect([isEqualJson(one, same), isEqualJson(one, next), isEqualJson(one, {})]).toEqual([true, false, false])
})
