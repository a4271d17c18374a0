import { expect, test } from 'bun:test'
import { isLookupDue } from './address-discovery.ts'
import { decodeAddressResponse, encodeAddressRequest } from './address-discovery-message.ts'

test('a request is a ping of dht-rpc, byte by byte', () => {
  const bytes = encodeAddressRequest(0x1234, { address: '203.0.113.7', port: 49_737 })
  expect(bytes.toString('hex')).toBe('03043412cb00710749c200')
})

test('an answer says where the asker is seen', () => {
  const answer = Buffer.from('13003412c6336401204e', 'hex')
  expect(decodeAddressResponse(answer)).toEqual({ id: 0x1234, observed: { address: '198.51.100.1', port: 20_000 } })
  // With more behind it: the answerer's id, nodes near it.
  expect(decodeAddressResponse(Buffer.concat([answer, Buffer.alloc(200)]))?.observed.port).toBe(20_000)
})

test('anything else is none', () => {
  for (const text of ['', '13', '13003412c633640120', '03003412c6336401204e', '13003412c63364010000'])
    expect(decodeAddressResponse(Buffer.from(text, 'hex'))).toBeUndefined()
})

test('a rendezvous that is silent is looked up again soon', () => {
  const never = Number.NEGATIVE_INFINITY
  expect(isLookupDue({ lookedUpMs: never, answeredMs: never }, 0)).toBe(true)
  expect(isLookupDue({ lookedUpMs: 0, answeredMs: 95_000 }, 100_000)).toBe(false)
  expect(isLookupDue({ lookedUpMs: 0, answeredMs: 299_000 }, 301_000)).toBe(true)
  expect(isLookupDue({ lookedUpMs: 0, answeredMs: 60_000 }, 77_000)).toBe(true)
  expect(isLookupDue({ lookedUpMs: 70_000, answeredMs: 60_000 }, 77_000)).toBe(false)
})
