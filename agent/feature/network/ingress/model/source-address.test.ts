import { expect, test } from 'bun:test'
import { sourceAddress } from './source-address.ts'

test('the proxy connects from the pod range, unless a policy admits only the node range', () => {
  const node = {
    spec: { podCIDR: '10.42.3.0/24' },
    status: { addresses: [{ type: 'InternalIP', address: '10.44.0.4' }] },
  }
  const under = (cidr: string, except?: string[]) =>
    sourceAddress(
      node,
      ['10.42.3.1'],
      [{ spec: { podSelector: {}, ingress: [{ from: [{ ipBlock: { cidr, except } }] }] } }],
    )
  expect([under('10.0.0.0/8'), under('bad')]).toEqual(['10.42.3.1', '10.42.3.1'])
  expect([under('10.44.0.0/16'), under('0.0.0.0/0', ['10.42.0.0/16'])]).toEqual([undefined, undefined])
  expect(sourceAddress(node, [], [])).toBeUndefined()
})
