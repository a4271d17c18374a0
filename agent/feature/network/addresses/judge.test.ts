import { expect, test } from 'bun:test'
import type { Node, Service } from '../../../../api/schema/generated/types/core-v1.ts'
import type { Endpoint } from '../../../../api/schema/generated/types/discovery-v1.ts'
import type { Announcement } from '../../../network/ownership/publications.ts'
import { bestObservations } from './best-observations.ts'
import { type AddressFacts, judgeAddresses } from './judge.ts'
import { readStates } from './peer-rpc.ts'
import { type AddressState, addressStateText } from './shared/address-state.ts'
import { announceMs, podStartMs, Timeline } from './timeline.ts'
import { workloadsBehind } from './workloads.ts'

const address = '192.168.1.240'
const createdMs = Date.parse('2027-01-01T00:00:00Z')
const metadata = { namespace: 'shop', name: 'web', creationTimestamp: new Date(createdMs).toISOString() }
const service: Service = { metadata, spec: { type: 'LoadBalancer' } }
const pod = (nodeName: string, ready = true): Endpoint => ({
  addresses: ['10.42.0.5'],
  nodeName,
  conditions: { ready },
})
const node = (name: string, proxy?: object): Node => ({
  metadata: { name, annotations: { 'skein.local/proxy': JSON.stringify(proxy ?? {}) } },
  status: { addresses: [{ type: 'ExternalIP', address: '192.168.1.10' }] },
})

interface Scene extends Partial<AddressFacts> {
  front?: Partial<Announcement>
  pods?: Endpoint[]
  silent?: string[]
}

function factsOf({ front, pods = [pod('b')], silent = [], ...rest }: Scene): AddressFacts {
  const avoided = new Map(silent.map((name) => [name, { reason: 'silent' as const, rank: 5, isLasting: true }]))
  const announcement: Announcement = { address, services: ['shop/web'], state: 'held', holder: 'a', ...front }
  return {
    nodeName: 'a',
    publications: { announcements: [announcement], routes: [] },
    loadBalancers: new Set(['shop/web']),
    service: () => service,
    slices: () => [{ addressType: 'IPv4', endpoints: pods }],
    surroundings: () => ({ avoided, siteNodes: new Set(['a', 'b']) }),
    nodes: () => [node('a'), node('b')],
    namespace: () => undefined,
    isProxyServing: () => true,
    areRulesCurrent: () => true,
    workloadsOf: () => [{ subject: 'shop/deployment/web', object: {} }],
    isHostDown: () => undefined,
    ...rest,
  }
}

const route = { object: { kind: 'Ingress', metadata }, host: 'shop.test', port: 80, backends: ['shop/web'] }
const atNodes: Scene = { loadBalancers: new Set(), publications: { announcements: [], routes: [route] } }
const toPort = (number: number): Scene => {
  const paths = [{ backend: { service: { name: 'web', port: { number } } } }]
  const object = { ...route.object, spec: { rules: [{ host: route.host, http: { paths } }] } }
  return {
    ...atNodes,
    service: () => ({ metadata, spec: { ports: [{ port: 80 }] } }),
    publications: { announcements: [], routes: [{ ...route, object, backends: [] }] },
  }
}
/** The Service selects `app`, and has no endpoint. The Deployment of its name has the label web. */
const selecting = (app: string): Scene => {
  const deployment = (name: string, replicas: number) => ({
    metadata: { name },
    spec: { replicas, template: { metadata: { labels: { app: name } } } },
  })
  const list = ({ resource }: { resource: string }) =>
    resource === 'deployments' ? [deployment('web', 1), deployment('blue', 0)] : []
  return { pods: [], workloadsOf: () => workloadsBehind({ metadata, spec: { selector: { app } } }, { list } as never) }
}
const unheld = { state: 'unheld', holder: undefined } as const
const portTaken = { ports: [443], taken: [{ port: 80, by: 'another program' }] }
const atPool = (...ports: number[]): Scene => ({
  loadBalancers: new Set(),
  nodes: () => [node('a', { ports: [80, 443] }), node('b', portTaken)],
  service: () => ({ metadata, spec: { ports: ports.map((port) => ({ port })) } }),
  publications: {
    announcements: [{ address, services: ['kube-system/proxy'], state: 'held', holder: 'a' }],
    routes: [{ ...route, poolService: 'kube-system/proxy' }],
  },
})

test.each<[string, Scene, string]>([
  ['a holder with a ready pod', {}, 'serving'],
  ['a mistyped selector', selecting('wbe'), 'down no-ready-pod'],
  ['a selected workload that is scaled to zero', selecting('blue'), 'idle scaled-to-zero'],
  ['an Ingress that names a wrong port', toPort(81), 'down no-port'],
  ['an Ingress that only redirects', toPort(80), 'idle scaled-to-zero'],
  ['no holder', { front: unheld }, 'down unannounced'],
  ['a new subnet', { front: { state: 'no-network' } }, 'down no-network'],
  ['another network', { front: { state: 'unobserved' }, pods: [] }, 'unknown unobserved'],
  ['an unready pod', { pods: [pod('b', false)] }, 'down no-ready-pod'],
  ['a pending pod', { pods: [] }, 'down no-ready-pod'],
  ['zero replicas', { pods: [], workloadsOf: () => [], front: unheld }, 'idle scaled-to-zero'],
  ['no pod, seen by an edge node', { pods: [], workloadsOf: () => undefined }, 'unknown no-ready-pod'],
  ["a neighbour's agent is down", { silent: ['b'], isHostDown: () => false }, 'unknown pods-unreachable'],
  ['a neighbour is dead', { silent: ['b'], isHostDown: () => true }, 'down pods-unreachable'],
  ["the pod's site is cut off", { pods: [pod('far')], silent: ['far'] }, 'down pods-unreachable'],
  ['one of two pods is cut off', { pods: [pod('far'), pod('b')], silent: ['far'] }, 'serving'],
  [
    "the holder's agent hangs",
    { front: { holder: 'b' }, silent: ['b'], pods: [pod('b', false)] },
    'unknown unobserved',
  ],
  ['old rules', { areRulesCurrent: () => false }, 'unknown outdated-rules'],
  ['a route', atNodes, 'serving'],
  ['a route at a pool address', atPool(80, 443), 'serving'],
  ['the only proxy hangs', { ...atNodes, isProxyServing: () => false }, 'down no-proxy'],
  ['the proxy was not observed yet', { ...atNodes, isProxyServing: () => undefined }, 'unknown unobserved'],
  ['its port is taken', { ...atNodes, nodes: () => [node('a', portTaken)] }, 'down no-proxy'],
  [
    'another node has the port',
    { ...atNodes, nodes: () => [node('a', portTaken), node('b', { ports: [80] })] },
    'unknown unobserved',
  ],
])('%s', (_, scene, expected) => {
  const states = judgeAddresses(factsOf(scene)).map(({ state, reason = '' }) => `${state} ${reason}`.trim())
  expect(states).toEqual([expected])
})

test.each([
  ['is stopped', [], ['idle scaled-to-zero', 'down host-taken']],
  ['serves', [pod('b')], ['serving', 'idle scaled-to-zero']],
])('an Ingress whose host belongs to an application that %s', (_, ownersPods, expected) => {
  const scene = toPort(80)
  const owner = {
    ...route,
    object: { kind: 'Ingress', metadata: { namespace: 'old', name: 'web' } },
    backends: ['old/web'],
  }
  const facts = factsOf({
    ...scene,
    publications: { announcements: [], routes: [owner, ...scene.publications!.routes] },
    slices: (key) => [{ addressType: 'IPv4', endpoints: key === 'old/web' ? ownersPods : [pod('b')] }],
    workloadsOf: () => [],
  })
  expect(judgeAddresses(facts).map(({ state, reason = '' }) => `${state} ${reason}`.trim())).toEqual(expected)
})

function play(...scenes: [afterMs: number, Scene][]): AddressState {
  const timeline = new Timeline()
  for (const [afterMs, scene] of scenes) timeline.update(judgeAddresses(factsOf(scene)), createdMs + afterMs)
  return timeline.states[0]!
}

const pending: Scene = { pods: [] }
const dayMs = 86_400_000

test('a new or scaled-up address is starting until it has served, or until its time is over', () => {
  expect(play([0, pending], [podStartMs - 1, pending]).reason).toBe('starting')
  expect(play([0, pending], [podStartMs, pending]).state).toBe('down')
  expect(play([0, { front: unheld }], [announceMs, { front: unheld }]).state).toBe('down')
  expect(play([0, {}], [1000, pending]).state).toBe('down')
  expect(play([dayMs, pending]).state).toBe('down')
  const zero = { ...pending, workloadsOf: () => [] }
  expect(play([0, {}], [dayMs, zero], [2 * dayMs, pending], [2 * dayMs + 60_000, pending]).reason).toBe('starting')
})

test("an outage begins with a server's silence, and names that server while its pod is replaced", () => {
  const silent = { silent: ['b'] }
  const state = play(
    [0, {}],
    [1000, silent],
    [5000, { ...silent, isHostDown: () => true }],
    [30_000, { pods: [pod('a', false)] }],
  )
  expect(state).toMatchObject({ state: 'down', reason: 'no-ready-pod', nodes: ['b'], sinceMs: createdMs + 1000 })
})

test('a port that the pool address has lost is an outage, and names the node on which it is taken', () => {
  expect(play([dayMs, atPool(443)])).toMatchObject({ state: 'down', reason: 'no-proxy', nodes: ['b'] })
})

test("the holder's observation outweighs the others, and any observation outweighs none", () => {
  const far = play([dayMs, { nodeName: 'far', front: { state: 'unobserved', holder: undefined } }])
  const standby = play([dayMs, { nodeName: 'b', pods: [] }])
  const texts = (...views: AddressState[]) => bestObservations(views).map(addressStateText)
  expect(texts(far, standby, play([dayMs, {}]))).toEqual(['serving'])
  expect(texts(far, standby)).toEqual(['down: it has no ready pod'])
})

test("an edge node's report can carry only names", () => {
  const sent = JSON.parse(JSON.stringify(play([dayMs, pending])))
  expect(readStates([sent], 'edge', 1)).toEqual([{ ...sent, observer: 'edge' }])
  expect(() => readStates([{ ...sent, host: 'call this number' }], 'edge', 1)).toThrow('malformed')
})
