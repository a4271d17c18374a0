import { expect, test } from 'bun:test'
import type { Service, ServiceSpec } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { PlannedAddress } from '../../../../network/ownership/announcement-plan.ts'
import { planOf } from './advertisement.ts'
import { allocate, type Grant } from './allocation.ts'
import type { IPAddressPool, L2Advertisement } from './kinds.ts'
import { addressesOf, readPools, sizeOf } from './pool.ts'

type PoolSpec = IPAddressPool['spec']
type Wanted = ServiceSpec & { notes?: Record<string, string>; has?: string }

const poolsOf = (specs: PoolSpec[], namespace = 'metallb-system') =>
  readPools(
    specs.map((spec, index) => ({ metadata: { name: `p${index}`, namespace }, spec })),
    ['10.43.0.0/16'],
  )

function run(specs: PoolSpec[], wanted: Wanted[]) {
  const services = wanted.map(
    ({ notes, has, ...spec }, index): Service => ({
      metadata: { name: `s${index}`, namespace: 'shop', annotations: notes },
      spec: { ports: [{ port: 80 }], ...spec },
      status: { loadBalancer: { ingress: [{ ip: has }] } },
    }),
  )
  const reserved = new Map([['10.0.0.1', 'the node one']])
  return {
    services,
    result: allocate({
      services,
      pools: poolsOf(specs),
      reserved,
      planned: [],
      namespaceLabels: () => ({ kind: 'shop' }),
    }),
  }
}

const two = { addresses: ['10.0.0.1 - 10.0.0.3'] }
const other = { addresses: ['10.0.1.0/30'], avoidBuggyIPs: true }
const dual = { addresses: ['fd00::/64', '10.0.2.1-10.0.2.9'] }
const notes = { 'metallb.universe.tf/allow-shared-ip': 'dns' }
const udp = [{ port: 80, protocol: 'UDP' }]
const at = { loadBalancerIP: '10.0.0.2' }

test.each<[string, PoolSpec[], Wanted[], (string | RegExp)[]]>([
  ["in order, past a node's, until none is left", [two], [{}, {}, {}], ['10.0.0.2', '10.0.0.3', /no address is free/]],
  ['then of the next pool', [two, other], [{}, {}, {}], ['10.0.0.2', '10.0.0.3', '10.0.1.1']],
  ['who has one keeps it', [two], [at, { has: '10.0.0.2' }], [/shop\/s1 has 10.0.0.2/, '10.0.0.2']],
  ['who names one goes first', [two], [{}, at], ['10.0.0.3', '10.0.0.2']],
  ['who names another moves', [two], [{ ...at, has: '10.0.0.3' }], ['10.0.0.2']],
  ['outside', [other], [at, { loadBalancerIP: 'shop' }], [/outside every pool/, /"shop" cannot be assigned/]],
  [
    'only when asked',
    [{ ...two, autoAssign: false }],
    [{}, { notes: { 'metallb.io/address-pool': 'p0' } }],
    ['nodes', '10.0.0.2'],
  ],
  ['no such pool', [two], [{ notes: { 'metallb.io/address-pool': 'x' } }], [/there is no pool "x"/]],
  ['shared', [two], [{ notes }, { notes, ports: udp }, { notes }], ['10.0.0.2', '10.0.0.2', '10.0.0.3']],
  [
    'a port in use',
    [two],
    [
      { notes, ...at },
      { notes, ...at },
    ],
    ['10.0.0.2', /with TCP port 80/],
  ],
  [
    'other pods',
    [two],
    [
      { notes, ...at },
      { notes, ...at, ports: udp, externalTrafficPolicy: 'Local' },
    ],
    ['10.0.0.2', /same selector/],
  ],
  [
    "another's pool",
    [{ ...two, serviceAllocation: { namespaces: ['lab'] } }],
    [{}, at],
    ['nodes', /reserved for other Services/],
  ],
  [
    'its own pool first',
    [two, { ...other, serviceAllocation: { namespaceSelectors: [{ matchLabels: { kind: 'shop' } }] } }],
    [{}],
    ['10.0.1.1'],
  ],
  [
    'IPv6 for who asks',
    [dual],
    [{}, { ipFamilyPolicy: 'PreferDualStack' }, { notes: { 'metallb.io/loadBalancerIPs': 'FD00:0::9' } }],
    ['10.0.2.1', '10.0.2.2 fd00::', 'fd00::9'],
  ],
])('%s', (_, specs, wanted, expected) => {
  const { services, result } = run(specs, wanted)
  const texts = services
    .map((service) => result.get(service) ?? { refusal: 'nodes' })
    .map((one) => ('pool' in one ? one.addresses.join(' ') : one.refusal))
  expect(texts).toEqual(expected.map((one) => (typeof one === 'string' ? one : expect.stringMatching(one))))
})

test('what is wrong with pools, and how large they are', () => {
  for (const text of [
    '',
    '10.0.0.9-10.0.0.1',
    '10.0.0.1-20',
    '10.0.0.1-fd00::1',
    '0.0.0.0/0',
    '127.0.0.1',
    '10.0.0.0/33',
  ])
    expect(poolsOf([{ addresses: [text] }])[0]!.fault).toContain('is not a range')
  expect(poolsOf([two, two])[1]!.fault).toContain('overlaps the pool p0')
  expect(poolsOf([{ addresses: ['10.43.0.10'] }])[0]!.fault).toContain("the cluster's own")
  expect(poolsOf([two], 'tenant')[0]!.isIgnored).toBe(true)
  const [pool] = poolsOf([{ addresses: ['10.0.0.255-10.0.3.0'], avoidBuggyIPs: true }])
  expect(sizeOf(pool!, 'IPv4')).toBe([...addressesOf(pool!, 'IPv4')].length)
})

test('advertisements choose nodes, their weights and devices', () => {
  const nodes = ['a', 'b'].map((name) => ({
    metadata: { name, labels: { name }, annotations: { 'skein.local/networks': '10.9.0.0/24' } },
  }))
  const planned = (spec: L2Advertisement['spec']) => planOf(run([two], [{}]).result, [{ spec }], nodes)
  const b = { matchLabels: { name: 'b' } }
  const named = planned({
    nodeSelectors: [b],
    interfaces: ['eth1'],
    preferredNodeSelectors: [{ weight: 5, preference: b }],
  })
  expect([named.plan.groups, named.unheard.size]).toEqual([[[{ node: 'b', weight: 5, devices: ['eth1'] }]], 0])
  expect(planned({}).unheard.get('10.0.0.2')).toContain('no node is on its network')
  expect(planned({ ipAddressPools: ['x'] }).unheard.get('10.0.0.2')).toContain('create an L2Advertisement')
})

test.each<[string, string | undefined, string, string]>([
  ['load-balancer=ok', '10.0.0.0/24', 'True', 'announced'],
  ['load-balancer=failed', '10.0.0.0/24', 'True', 'the feature load-balancer is down on till'],
  ['', undefined, 'True', 'the edge node till is starting'],
  ['load-balancer=ok', undefined, 'Unknown', 'no node is on its network'],
])('an edge node with %p, the networks %p and Ready=%s: %s', (text, networks, status, expected) => {
  const annotations = { 'skein.local/capabilities': text, ...(networks && { 'skein.local/networks': networks }) }
  const metadata = { name: 'till', labels: { 'skein.local/edge': 'true' }, annotations }
  const node = { metadata, status: { conditions: [{ type: 'Ready', status }] } }
  const { plan, unheard } = planOf(run([two], [{}]).result, [{}], [node])
  expect(unheard.get('10.0.0.2')?.replace('not announced', '') ?? 'announced').toContain(expected)
  expect(plan.groups).toMatchObject([[{ node: 'till' }]])
})

test('an older Service that is edited to collide on a shared address loses it', () => {
  const claims = JSON.stringify([{ time: '2026-06-01T00:00:00Z', claims: ['TCP/80'] }])
  const edited = { notes: { ...notes, 'skein.local/port-claims': claims }, has: '10.0.0.2' }
  const { services, result } = run([two], [edited, { notes, has: '10.0.0.2' }])
  expect(services.map((service) => result.get(service))).toMatchObject([
    { addresses: ['10.0.0.3'] },
    { addresses: ['10.0.0.2'] },
  ])
})

const both: Wanted = { ipFamilies: ['IPv6', 'IPv4'], ipFamilyPolicy: 'RequireDualStack' }

test.each<[Wanted, RegExp]>([
  [{ ipFamilies: ['IPv6'] }, /^fd00::1?$/],
  [both, /^fd00::1?,10\.0\.2\.1$/],
  [{ ipFamilies: ['IPv6'], loadBalancerIP: '10.0.2.1' }, /has only IPv6/],
  [{ ...both, loadBalancerIP: '10.0.2.1' }, /RequireDualStack needs/],
  [{ ...both, ipFamilies: ['IPv4', 'IPv6'], has: '10.0.0.2' }, /^10\.0\.0\.2$/],
  [{ ...both, ipFamilies: ['IPv4', 'IPv6'], has: '10.0.0.2', loadBalancerIP: '10.0.0.2' }, /^10\.0\.0\.2$/],
])('a Service with IPv6 pods, %j, gets %p', (wanted, expected) => {
  const [allocation] = run([two, dual], [wanted]).result.values()
  expect('refusal' in allocation! ? allocation.refusal : allocation!.addresses.join()).toMatch(expected)
})

test('an undo swaps addresses back within a namespace, and takes none from another namespace', () => {
  const service = (key: string, has: string, former?: string) => {
    const [namespace, name] = key.split('/')
    const annotations = former ? { 'skein.local/former-addresses': former } : undefined
    const object: Service = { metadata: { namespace, name, annotations }, spec: { ports: [{ port: 80 }] } }
    return { object, planned: { address: has, pool: 'p0', services: [key] } as PlannedAddress }
  }
  const addresses = (...all: ReturnType<typeof service>[]) => {
    const [services, planned] = [all.map((one) => one.object), all.map((one) => one.planned)]
    const result = allocate({
      services,
      planned,
      pools: poolsOf([other]),
      reserved: new Map(),
      namespaceLabels: () => ({}),
    })
    return services.flatMap((one) => (result.get(one) as Grant).addresses)
  }
  const [x, y] = ['10.0.1.1', '10.0.1.2']
  expect(addresses(service('shop/a', x, y), service('shop/b', y, x))).toEqual([y, x])
  // The controller may see one of the two annotations first.
  expect(addresses(service('shop/a', x), service('shop/b', y, x))).toEqual([y, x])
  expect(addresses(service('shop/a', x, y), service('web/b', y))).toEqual([x, y])
})
