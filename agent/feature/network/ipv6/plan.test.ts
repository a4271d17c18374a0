import { expect, test } from 'bun:test'
import { UnknownPurposeError } from '../../../../mesh/tunnel/refusal.ts'
import { defaultRanges } from '../../../cluster/assignment/requested-ranges.ts'
import { readPools } from '../load-balancer/index.ts'
import { obstacles, plannedRanges, poolOverlaps } from './plan.ts'

const { IPv4, IPv6 } = defaultRanges
const chosen = { ...IPv6, clusterCidr: 'fd01::/60' }

test('a repeated request keeps the stored ranges, and cannot change them', () => {
  expect(plannedRanges(IPv4, { clusterCidr: '10.42.0.0/16,fd01::/60' }, 15)).toEqual(chosen)
  expect(plannedRanges({ ...IPv4, secondary: chosen }, {}, 15)).toEqual(chosen)
  expect(() => plannedRanges({ ...IPv4, secondary: chosen }, IPv6, 0)).toThrow('is fd01::/60, and cannot be changed')
  expect(() => plannedRanges(IPv4, { serviceCidr: '10.9.0.0/16' }, 0)).toThrow('IPv4 range is 10.43.0.0/16')
})

test('a range must have room for every node', () => {
  expect(() => plannedRanges(IPv4, chosen, 16)).toThrow('choose a larger range')
})

test('a range must not overlap an address pool', () => {
  const overlaps = (addresses: string[], namespace = 'metallb-system') =>
    poolOverlaps(IPv6, readPools([{ metadata: { name: 'shop', namespace }, spec: { addresses } }], []))
  expect(overlaps(['fd10:42:0:9::1-fd10:42:0:9::5'])).toEqual([
    '--cluster-cidr fd10:42::/48 overlaps the address pool shop: choose another range',
  ])
  expect(overlaps(['fd10::/16'])).toHaveLength(3)
  expect(overlaps(['fd10:43::1:0/112', '192.168.1.240/28', 'nonsense'])).toEqual([])
  expect(overlaps(['fd10::/16'], 'tenant')).toEqual([])
})

test('old and unreachable nodes are obstacles', () => {
  const peer = (name: string) => ({ name, key: name, number: 0, joinedMs: 0 })
  const results = [
    { peer: peer('a'), response: [] },
    { peer: peer('b'), error: new UnknownPurposeError('ipv6-check') },
    { peer: peer('c'), error: new Error('timeout') },
  ]
  expect(obstacles(['a', 'b', 'c', 'd'], results)).toEqual([
    expect.stringContaining('b: is still starting'),
    expect.stringContaining('c, d: cannot be reached'),
  ])
})
