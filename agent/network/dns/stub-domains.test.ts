import { expect, test } from 'bun:test'
import { readStubDomains } from './stub-domains.ts'

const own = { clusterDomain: 'cluster.local', dnsAddress: '10.43.0.10' }
const before = new Map([['old', [{ address: '10.0.0.1', port: 53 }]]])

test.each<[Record<string, string>, string, string?]>([
  [{}, ''],
  [{ stubDomains: '\uFEFF{\r\n\t"LAN.": ["10.0.0.2", "[fd00::2]:5353"]\r\n}' }, 'lan=10.0.0.2 53,fd00::2 5353'],
  [{ stubDomains: '168.192.in-addr.arpa: 10.0.0.2' }, '168.192.in-addr.arpa=10.0.0.2 53'],
  [{ upstreamNameservers: '["10.0.0.3"]' }, '=10.0.0.3 53'],
  [{ upstreamNameservers: '["dns.example"]' }, '', 'upstreamNameservers needs one to 3'],
  [{ stubDomains: '{"lan": ["10.43.0.10"]}' }, 'lan=', 'lan needs one to 3 other name servers'],
  [{ stubDomains: '{"old": ["10.0.0.256"]}' }, 'old=10.0.0.1 53', 'old needs'],
  [{ stubDomains: '["lan"]' }, 'old=10.0.0.1 53', 'stubDomains cannot be read'],
  [{ stubDomains: '{"svc.cluster.local": ["10.0.0.2"]}' }, '', 'outside of cluster.local'],
  [{ hosts: '192.168.1.20 nas' }, '', 'hosts cannot be read'],
  [{ hosts: 'nas: 192.168.1.256' }, '', 'nas needs one to 16'],
  [{ hosts: 'a.cluster.local: 192.168.1.2' }, '', 'outside of cluster.local'],
  [{ stubdomains: '{}' }, '', 'stubdomains is not read'],
])('%j', (data, expected, fault = undefined) => {
  const { zones, faults } = readStubDomains(data, own, before)
  const texts = [...zones].map(
    ([zone, servers]) => `${zone}=${servers.map(({ address, port }) => `${address} ${port}`)}`,
  )
  expect(texts.join(';')).toBe(expected)
  expect(faults).toEqual(fault ? [expect.stringContaining(fault)] : [])
})
