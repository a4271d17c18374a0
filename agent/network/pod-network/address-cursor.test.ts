import { expect, test } from 'bun:test'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { skipFormerAddresses } from './address-cursor.ts'

const intact = { 'last_reserved_ip.0': '10.42.2.3', '10.42.2.2': 'sandbox' }

test.each([
  ['an uninstall', {}, ['10.42.2.4', '10.42.2.2', '10.42.1.200'], 0, '10.42.2.104'],
  ['addresses that have wrapped around', {}, ['10.42.2.254', '10.42.2.2', '10.42.2.54'], 0, '10.42.2.154'],
  ['a power cut', { ...intact, '10.42.2.4': '' }, ['10.42.2.2', '10.42.2.4'], 0, '10.42.2.104'],
  ['a restart of the agent', intact, ['10.42.2.2', '10.42.1.7'], 0, '10.42.2.3'],
  ['an uninstall, in IPv6', {}, ['10.42.2.2', 'fd00:2::100'], 1, 'fd00:2::164'],
])('the next pod address after %s', (_, files, published, range, expected) => {
  const state = mkdtempSync(join(tmpdir(), 'skein-addresses-'))
  mkdirSync(join(state, 'skein'))
  for (const [name, text] of Object.entries<string>(files)) writeFileSync(join(state, 'skein', name), text)
  skipFormerAddresses(state, ['10.42.2.0/24', 'fd00:2::/64'], published)
  expect(readFileSync(join(state, 'skein', `last_reserved_ip.${range}`), 'utf8')).toBe(expected)
  rmSync(state, { recursive: true })
})
