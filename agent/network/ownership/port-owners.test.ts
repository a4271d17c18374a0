import { expect, test } from 'bun:test'
import type { Node, Service, ServiceSpec } from '../../../api/schema/generated/types/core-v1.ts'
import { claimsAnnotation, stampedClaims } from '../../../api/schema/service/port-claims.ts'
import { type ProxyState, stateAnnotation } from './ingress-state.ts'
import { servicePermit } from './node-permits.ts'
import { type NodeReport, reportAnnotation } from './node-report.ts'
import { PortOwners } from './port-owners.ts'

const lan = '192.168.1.5'
const createdMs = Date.parse('2026-01-01T00:00:00Z')
type Author = 'user' | 'administrator' | 'earlier release'

/** A Service as admission stores it, `seconds` after the first. */
function service(key: string, author: Author, seconds: number, port: number, spec: ServiceSpec, ip?: string): Service {
  const [namespace, name] = key.split('/')
  const nowMs = createdMs + seconds * 1000
  const made = {
    metadata: { namespace, name, creationTimestamp: new Date(nowMs).toISOString() },
    spec: { clusterIP: '10.43.0.9', ports: [{ port }], ...spec },
    status: { loadBalancer: { ingress: ip ? [{ ip }] : [] } },
  }
  const stamps = stampedClaims(made, undefined, { nowMs, isByAdministrator: () => author === 'administrator' })
  const annotations = stamps && author !== 'earlier release' ? { [claimsAnnotation]: stamps } : undefined
  return { ...made, metadata: { ...made.metadata, annotations } }
}

const balanced = (author: Author, port: number, spec: ServiceSpec = {}) =>
  service('lab/web', author, 10, port, { type: 'LoadBalancer', ...spec }, lan)
const external = (author: Author, address: string, port: number) =>
  service('lab/web', author, 10, port, { externalIPs: [address] })

interface World {
  report?: Partial<NodeReport>
  proxy?: Partial<ProxyState>
  others?: Service[]
  grants?: Record<string, string>
}

function refusalOf(asking: Service, { report, proxy, others = [], grants }: World): string {
  const node: Node = {
    metadata: {
      name: 'one',
      annotations: {
        [reportAnnotation]: JSON.stringify({
          ranges: ['10.42.0.0/16', '10.44.0.0/16'],
          unlisted: ['172.17.0.1'],
          ...report,
        }),
        [stateAnnotation]: JSON.stringify(proxy ?? {}),
      },
    },
    status: { addresses: ['10.44.0.1', lan].map((address) => ({ type: 'InternalIP', address })) },
  }
  const owners = new PortOwners({
    services: [asking, ...others],
    nodes: [node],
    namespace: (name) => (name === 'lab' ? { metadata: { annotations: grants } } : undefined),
    serviceRanges: ['10.43.0.0/16', '10.60.0.0/24'],
    apiAddresses: [{ host: '192.168.1.10', port: 6443 }],
  })
  return owners.firstRefusal(asking) ?? 'served'
}

const listening = (port: number, address?: string, protocol = 'TCP') => ({
  report: { listeners: [{ protocol, port, address }] },
})
const withSshd = (listener: { port?: number; address?: string }) => ({
  report: { keepsSshPort: true, listeners: [{ protocol: 'TCP', port: 22, ...listener }] },
  grants: { 'skein.local/allowed-ports': '22' },
})
const serving = { proxy: { ports: [80] } }
const yielded = { taken: [{ port: 80, by: 'the Service lab/web' }] }
const pooled = { others: [service('shop/web', 'user', 20, 80, { type: 'LoadBalancer' }, '192.168.1.240')] }
const older = (port: number, spec: ServiceSpec, ip?: string) => ({
  others: [service('shop/web', 'user', 0, port, spec, ip)],
})
const withHostPort = (seconds: number, namespace = 'shop') => ({
  report: { hostPorts: [{ namespace, protocol: 'TCP', port: 8080, sinceMs: createdMs + seconds * 1000 }] },
})
const ofNodes = { loadBalancerClass: 'skein.local/nodes' }

test.each<[string, Service, World, string]>([
  ['the mesh', balanced('administrator', 6444), {}, 'used by Skein itself'],
  ['SSH, while sshd is down', balanced('user', 22), {}, 'reserved for SSH or the API'],
  ['the API', balanced('user', 6443), {}, 'reserved for SSH or the API'],
  ['a free port 22 from before the upgrade', balanced('earlier release', 22), {}, 'served'],
  ["sshd's port from before the upgrade", balanced('earlier release', 22), listening(22), 'program of the host'],
  [
    'a granted port 22 from before the upgrade',
    balanced('user', 22),
    { ...listening(22), grants: { 'skein.local/allowed-ports': '20-25' } },
    'served',
  ],
  ["sshd's port, in spite of a grant", balanced('administrator', 22), withSshd({}), 'or move sshd'],
  ["the same, by a node's address in externalIPs", external('user', lan, 22), withSshd({}), 'or move sshd'],
  ['a granted port 22 after sshd has moved', balanced('user', 22), withSshd({ port: 2222 }), 'served'],
  ['the same, to another address', balanced('user', 22), withSshd({ address: '100.64.0.7' }), 'served'],
  ['port 22 of an address that is no node', external('user', '203.0.113.5', 22), withSshd({}), 'served'],
  ['a grant for UDP', balanced('user', 22), { grants: { 'skein.local/allowed-ports': 'UDP/22' } }, 'reserved for SSH'],
  ['port 53 beside a local resolver', balanced('user', 53), listening(53, '127.0.0.53'), 'served'],
  ['TCP beside a listener of UDP', balanced('user', 53), listening(53, undefined, 'UDP'), 'served'],
  ["the proxy's port, by class", balanced('user', 80, ofNodes), serving, 'serves Ingresses'],
  ["the proxy's port, by externalIPs", external('user', lan, 80), serving, 'serves Ingresses'],
  ["the proxy's port, before the first Ingress", balanced('user', 80), { proxy: yielded }, 'serves Ingresses'],
  ["an administrator's late ingress controller", balanced('administrator', 80), serving, 'serves Ingresses'],
  ['the same, by class', balanced('administrator', 80, ofNodes), serving, 'served'],
  ["an administrator's ingress controller that was first", balanced('administrator', 80), { proxy: yielded }, 'served'],
  ['the same, from before the upgrade', balanced('earlier release', 80), serving, 'served'],
  ["a node's mesh address, at a free port", external('user', '10.44.0.1', 8080), {}, 'served'],
  ["the kubelet's port", external('user', '10.44.0.1', 10250), {}, 'used by Skein itself'],
  ["docker0's address", external('user', '172.17.0.1', 2222), listening(2222), 'program of the host'],
  ['a pod', external('administrator', '10.42.3.7', 80), {}, "cluster's own ranges"],
  ['a further ServiceCIDR', external('earlier release', '10.60.0.7', 80), {}, "cluster's own ranges"],
  [
    'a granted address',
    external('user', '10.43.0.50', 80),
    { grants: { 'skein.local/allowed-addresses': '10.43.0.50' } },
    'served',
  ],
  ["the API's address", external('user', '192.168.1.10', 80), {}, "API's address"],
  ["the API's address and port", external('administrator', '192.168.1.10', 6443), {}, "API's address"],
  ["an administrator's other port there", external('administrator', '192.168.1.10', 80), {}, 'served'],
  ["a peer's forwarded mesh port", external('user', '203.0.113.9', 6444), {}, 'used by the mesh'],
  ['a younger pool address', external('administrator', '192.168.1.240', 80), pooled, 'belongs to the Service shop/web'],
  ['another port of a pool address', external('user', '192.168.1.240', 81), pooled, 'load balancer address of'],
  ['a free outside address', external('user', '203.0.113.9', 80), {}, 'served'],
  [
    'an older externalIP',
    external('user', '203.0.113.9', 80),
    older(80, { externalIPs: ['203.0.113.9'] }),
    'belongs to',
  ],
  [
    'an older LoadBalancer, by externalIPs',
    external('user', lan, 81),
    older(81, { type: 'LoadBalancer' }, lan),
    'belongs to',
  ],
  [
    'the same, by loadBalancerIP',
    balanced('user', 81, { loadBalancerIP: lan }),
    older(81, { type: 'LoadBalancer' }, lan),
    'belongs to',
  ],
  [
    'an older NodePort',
    balanced('user', 31000),
    older(80, { type: 'NodePort', ports: [{ port: 80, nodePort: 31000 }] }),
    'belongs to',
  ],
  [
    'an older LoadBalancer, by a health check',
    balanced('user', 81, { healthCheckNodePort: 32400 }),
    older(32400, { type: 'LoadBalancer' }, lan),
    'belongs to',
  ],
  ['an older hostPort', balanced('user', 8080), withHostPort(0), 'belongs to a hostPort of the namespace shop'],
  ['a hostPort of the same namespace', balanced('user', 8080), withHostPort(0, 'lab'), 'served'],
  ['a younger hostPort', balanced('user', 8080), withHostPort(20), 'served'],
])('%s', (_, asking, world, expected) => {
  expect(refusalOf(asking, world)).toContain(expected)
})

test('stored Services that are too large, alone or with the others of their namespace, claim nothing', () => {
  const wide = (name: string, seconds: number, ports: number) =>
    service(`lab/${name}`, 'earlier release', seconds, 0, {
      ports: Array.from({ length: ports }, (_, i) => ({ port: 1000 + i })),
      externalIPs: Array.from({ length: 9 }, (_, i) => `203.0.${seconds}.${i + 1}`),
    })
  expect(refusalOf(wide('web', 0, 1001), {})).toContain('the limit is 10000')
  expect(refusalOf(wide('web', 9, 1), { others: [wide('a', 1, 1000), wide('b', 2, 1000)] })).toContain(
    'the limit is 20000',
  )
  expect(refusalOf(wide('web', 0, 1), { others: [wide('a', 1, 1000), wide('b', 2, 1000)] })).toBe('served')
})

test('a node serves a LoadBalancer at its own address while the status omits it, but only at ports that it owns', () => {
  const nodes = Object.entries({ office: lan, shop: '192.168.2.5' }).map(([name, outer], index) => ({
    metadata: { name },
    status: { addresses: [`10.44.0.${index + 1}`, outer].map((address) => ({ type: 'InternalIP', address })) },
  }))
  const permitOf = (one: Service) => {
    const sources = { services: [one], nodes, namespace: () => undefined, serviceRanges: [], apiAddresses: [] }
    return servicePermit(new PortOwners(sources), one, 'shop')
  }
  expect(permitOf(balanced('user', 8080)).moreAddresses).toEqual(['192.168.2.5'])
  expect(permitOf(balanced('user', 22)).refused).toContain('192.168.2.5 tcp 22')
  expect(permitOf(balanced('user', 8080, { loadBalancerIP: lan })).moreAddresses).toEqual([])
})
