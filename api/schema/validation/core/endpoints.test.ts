import { expect, test } from 'bun:test'
import { validateObject } from '../validation.ts'

test('addresses behind services are not the node itself, however they are written', () => {
  const refused = [
    '127.0.0.1',
    '127.255.0.9',
    '127.0.0.01',
    '0127.0.0.1',
    '0.0.0.0',
    '00.0.0.0',
    '169.254.169.254',
    '224.0.0.1',
    '::1',
    '0:0:0:0:0:0:0:1',
    '::0001',
    '::',
    '0::0',
    'fe80::1',
    'FEBF::1',
    'ff02::1',
    'ff12::1',
    '::ffff:127.0.0.1',
    '::FFFF:7f00:1',
    '0:0:0:0:0:ffff:127.0.0.1',
    '::ffff:169.254.0.1',
    '::ffff:0.0.0.0',
    '127.1',
    '2130706433',
    '0x7f.0.0.1',
    '127.0.0.1%lo',
    'fe80::1%eth0',
    ' 127.0.0.1',
    '127.0.0.1.',
    'localhost',
    '',
    '1::2::3',
    ':::',
    '1.2.3.4::',
    '256.0.0.1',
    '1'.repeat(100_000),
    `${':'.repeat(100_000)}1`,
  ]
  const kept = [
    '10.1.2.3',
    '192.0.2.1',
    '126.255.255.255',
    '128.0.0.1',
    '169.253.0.1',
    '224.0.1.1',
    '2001:db8::1',
    'fec0::1',
  ]
  const wrong = (group: string, kind: string, object: object) => {
    const all = validateObject(
      { metadata: { name: 'x', namespace: 'n' }, ...object },
      { group, version: 'v1', kind },
      true,
    )
    return all.length > 0
  }
  for (const address of [...refused, ...kept]) {
    const addressType = address.includes(':') ? 'IPv6' : 'IPv4'
    const spec = {
      type: 'ClusterIP',
      sessionAffinity: 'None',
      ports: [{ port: 80, protocol: 'TCP' }],
      externalIPs: [address],
    }
    const seen = [
      wrong('', 'Endpoints', { subsets: [{ addresses: [{ ip: address }] }] }),
      wrong('', 'Endpoints', { subsets: [{ notReadyAddresses: [{ ip: address }] }] }),
      wrong('discovery.k8s.io', 'EndpointSlice', { addressType, endpoints: [{ addresses: [address] }] }),
      wrong('', 'Service', { spec }),
    ]
    expect([address.slice(0, 50), ...seen]).toEqual([
      address.slice(0, 50),
      ...seen.map(() => refused.includes(address)),
    ])
  }
})

test('names of endpoints have a domain', () => {
  const causes = (address: string) => {
    const slice = {
      metadata: { name: 'x', namespace: 'n' },
      addressType: 'FQDN',
      endpoints: [{ addresses: [address] }],
    }
    return validateObject(slice, { group: 'discovery.k8s.io', version: 'v1', kind: 'EndpointSlice' }, true).length
  }
  expect(['a.example.com', 'example.com.', 'localhost', 'a..b', `${'a'.repeat(64)}.b`].map(causes)).toEqual([
    0, 0, 1, 1, 1,
  ])
})

test('a loopback address that an older build took in cannot be put to another use', () => {
  const ofEndpoints = (port: number, labels: object) => ({
    metadata: { name: 'x', namespace: 'n', labels },
    subsets: [{ addresses: [{ ip: '127.0.0.1' }], ports: [{ port, protocol: 'TCP' }] }],
  })
  const endpoints = { group: '', version: 'v1', kind: 'Endpoints' }
  expect(validateObject(ofEndpoints(80, { a: 'b' }), endpoints, true, ofEndpoints(80, {}))).toEqual([])
  expect(validateObject(ofEndpoints(10250, {}), endpoints, true, ofEndpoints(80, {}))).not.toEqual([])
})
