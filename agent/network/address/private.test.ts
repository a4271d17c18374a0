import { expect, test } from 'bun:test'
import { addressOf } from './address.ts'
import { isPrivate } from './private.ts'

test.each([
  '10.0.0.1',
  '172.16.0.1',
  '172.31.255.255',
  '192.168.77.1',
  '100.64.0.1',
  '100.127.1.1',
  '169.254.1.1',
  '127.0.0.1',
  'fd00::1',
  'fe80::1',
  '::1',
])('%s is private', (text) => expect(isPrivate(addressOf(text))).toBe(true))

test.each([
  '9.255.255.255',
  '11.0.0.1',
  '172.15.0.1',
  '172.32.0.1',
  '192.169.0.1',
  '100.63.0.1',
  '100.128.0.1',
  '203.0.113.1',
  '2001:db8::1',
  '::',
  '::ffff:10.0.0.1',
])('%s is not', (text) => expect(isPrivate(addressOf(text))).toBe(false))
