import { expect, test } from 'bun:test'
import { servedOn } from './served-addresses.ts'

/** The addresses that a node serves. Its pod is from before the cluster had IPv6. */
function served({
  externalTrafficPolicy = 'Cluster',
  clusterIPs = ['10.43.0.9', 'fd10:43::9'],
  podCIDRs = ['10.42.0.0/24', 'fd10:42::/64'],
}): string[] {
  const isServed = servedOn('n', {
    nodes: () => [{ metadata: { name: 'n' }, spec: { podCIDRs } }],
    service: () => ({ spec: { externalTrafficPolicy, clusterIPs } }),
    slices: () => [
      { addressType: 'IPv4', endpoints: [{ addresses: ['10.42.0.7'], nodeName: 'n' }] },
      { addressType: 'IPv6', endpoints: [{ addresses: ['fd10:42:0:1::100'], nodeName: 'other' }] },
    ],
  })
  return ['10.80.0.1', 'fd80::1'].filter((address) => isServed('default/web', address))
}

test('the Local policy needs a local pod of the same family as the address', () => {
  expect(served({})).toHaveLength(2)
  expect(served({ externalTrafficPolicy: 'Local' })).toEqual(['10.80.0.1'])
})

test('a node whose pod network lacks IPv6 serves an IPv6 address only through the relay', () => {
  const podCIDRs = ['10.42.0.0/24']
  expect(served({ podCIDRs })).toEqual(['10.80.0.1'])
  expect(served({ podCIDRs, clusterIPs: ['10.43.0.9'], externalTrafficPolicy: 'Local' })).toHaveLength(2)
})
