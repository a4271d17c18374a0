import { expect, test } from 'bun:test'
import { formatWitness, parseWitness } from '../../../../api/object/site-kind.ts'
import { parseWitnessAddress } from './address.ts'

const key = 'a'.repeat(64)

test.each([
  ['192.0.2.1', '192.0.2.1', 49741],
  ['witness.example:7', 'witness.example', 7],
  ['2001:DB8:0::9', '2001:db8::9', 49741],
  ['[2001:db8::9]:7', '2001:db8::9', 7],
])('%s is accepted, and read back from a Site', (text, host, port) => {
  expect(parseWitnessAddress(text)).toEqual({ host, port })
  expect(parseWitnessAddress(`${key}@${text}`)).toEqual({ key, host, port })
  expect(parseWitness(formatWitness({ key, host, port }))).toEqual({ key, host, port })
})

test.each(['', 'a:0', 'a:65536', 'a_b', 'ab@host', '[1:2]', 'fe80::1%eth0', '::ffff:7f00:1'])(
  '"%s" is refused',
  (text) => {
    expect(parseWitnessAddress(text)).toBeUndefined()
  },
)
