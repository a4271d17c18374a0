import { expect, test } from 'bun:test'
import { servedOfPlan, servedOn } from './served-addresses.ts'

/** The addresses that a node serves. Its pod is from before the cluster had IPv6. */
function served({
  externalTrafficPolicy = 'Cluster',
  clusterIPs = ['10.43.0.9', 'fd10:43::9'],
  podCIDRs = ['10.42.0.0/24', 'fd10:42::/64'],
}): string[] {
  const isServed = servedOn('n', {
    isProxyServing: () => true,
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

test('candidacy follows what this node observes now, and not its annotation', () => {
  const ofProxy = { metadata: { namespace: 'kube-system', labels: { 'skein.local/served-by-nodes': 'true' } } }
  const wishOf = ({ service = {}, proxy = undefined as boolean | undefined, silent = '', areRulesCurrent = true }) => {
    const plan = {
      addresses: [{ address: '10.80.0.1', pool: 'p', services: ['s'], group: 0 }],
      groups: [[{ node: 'n', weight: 0 }]],
    }
    const [served] = servedOfPlan(
      plan,
      'n',
      {
        nodes: () => [{ metadata: { name: 'n', annotations: { 'skein.local/proxy': '{"ports":[80]}' } } }],
        service: () => service,
        slices: () => [{ addressType: 'IPv4', endpoints: [{ addresses: ['10.42.1.7'], nodeName: 'other' }] }],
        surroundings: () => ({
          avoided: new Map([[silent, { reason: 'silent', rank: 1, isLasting: true }]]),
          siteNodes: new Set(),
        }),
        isProxyServing: () => proxy,
        areRulesCurrent: () => areRulesCurrent,
      },
      new Set(),
    )
    return [served!.wish.canServe, served!.wish.isImpaired]
  }
  expect(wishOf({ service: ofProxy })).toEqual([undefined, false])
  expect(wishOf({ service: ofProxy, proxy: false })).toEqual([false, false])
  expect(wishOf({ service: ofProxy, proxy: true, silent: 'other' })).toEqual([true, false])
  expect(wishOf({})).toEqual([true, false])
  expect(wishOf({ silent: 'other' })).toEqual([true, true])
  expect(wishOf({ areRulesCurrent: false })).toEqual([true, true])
})
