import { expect, test } from 'bun:test'
import { type BGPAdvertisement, readPools } from '../../load-balancer/index.ts'
import { emptyPlan } from '../model/plan.ts'
import type { Inputs } from './inputs.ts'
import { planAdvertisements } from './plan-advertisements.ts'
import { planPeers } from './plan-peers.ts'
import { planBudget } from './plan-size.ts'

const metadata = { name: 'one', namespace: 'metallb-system' }
const nothing = [{ matchLabels: { a: 'b' } }]

test.each<[BGPAdvertisement['spec'], string[], RegExp]>([
  [{}, ['203.0.113.9/32'], /^$/],
  [{ aggregationLength: 24 }, ['203.0.113.0/24'], /^$/],
  [{ aggregationLength: 16 }, ['203.0.113.9/32'], /203.0.0.0\/16 has addresses outside the pool one/],
  [{ serviceSelectors: nothing }, [], /^$/],
  [{ ipAddressPools: ['two'] }, [], /no pool "two"/],
  [{ peers: ['two'] }, ['203.0.113.9/32'], /no valid BGPPeer "two"/],
  [{ nodeSelectors: nothing }, ['203.0.113.9/32'], /none of its nodes/],
])('%j announces %j', (spec, prefixes, problem) => {
  const problems: string[] = []
  const inputs: Inputs = {
    peers: [{ metadata, spec: { myASN: 1, peerASN: 2, peerAddress: '192.168.1.1' } }],
    advertisements: [{ metadata, spec }],
    profiles: [],
    communities: [],
    pools: readPools([{ metadata, spec: { addresses: ['203.0.113.0/24'] } }], []),
    addresses: [{ address: '203.0.113.9', pool: 'one', services: ['default/web'], group: 0 }],
    nodes: [{ metadata }],
    service: () => ({}),
    secret: () => undefined,
    previous: emptyPlan,
    report: (_, message) => problems.push(message),
  }
  const fit = planBudget(inputs)
  const [planned] = planAdvertisements(inputs, [...planPeers(inputs, fit).values()], fit)
  expect(planned!.routes.map(({ prefix }) => prefix)).toEqual(prefixes)
  expect(problems.join()).toMatch(problem)
})
