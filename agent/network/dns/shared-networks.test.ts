import { beforeEach, expect, test } from 'bun:test'
import { addressOf } from '../address/address.ts'
import { decode, encode } from '../test/dns-packet.ts'
import { aliasesAnnotation } from './aliases.ts'
import { Resolver } from './resolver.ts'
import { type NetworkMember, networksAnnotation } from './shared-networks.ts'
import { ServiceNameView } from './view.ts'
import { Zone } from './zone.ts'

const zone = new Zone({ clusterDomain: 'k', dnsAddress: addressOf('10.43.0.10'), isClusterAddress: () => true })
let view: ServiceNameView
let resolver: Resolver

function service(key: string, host: number | undefined, annotations = {}): void {
  const spec = { clusterIP: 'None', selector: { app: key } }
  const endpoints = host ? [{ addresses: [`10.42.0.${host}`] }] : []
  view.set(key, { metadata: { annotations }, spec }, [{ addressType: 'IPv4', endpoints }])
}

function project(name: string, members: NetworkMember[] | string): void {
  const text = typeof members === 'string' ? members : JSON.stringify(members)
  view.setNamespace({ metadata: { name, annotations: { [networksAnnotation]: text } } })
}

function member(service: string, network: string, ...names: string[]): NetworkMember {
  return { service, network, isShared: !network.includes('_'), names: [service, ...names] }
}

/** The last bytes of the addresses that the client gets. */
function ask(name: string, client: number): string {
  const query = encode({ type: 'query', id: 1, questions: [{ name: `${name}.svc.k`, type: 'A' }] })
  const { answers = [] } = decode(resolver.resolve(query, false, `10.42.0.${client}`) as Uint8Array)
  const hosts = answers.map(({ data }) => String(data).split('.')[3])
  return hosts.sort().join()
}

beforeEach(() => {
  view = new ServiceNameView()
  resolver = new Resolver(zone, view, { takeProbe: () => false, forward: async () => undefined })
  project('edge', [member('proxy', 'front'), member('job', 'edge_default')])
  project('docs', [
    member('wiki', 'front', 'docs-wiki-1'),
    member('wiki', 'docs_default', 'inner'),
    member('db', 'docs_default', 'docs-db-1'),
  ])
  for (const [index, key] of ['edge/proxy', 'edge/job', 'docs/wiki', 'docs/db'].entries()) service(key, index + 1)
})

test.each([
  ['wiki.edge', 1, '3'],
  ['docs-wiki-1.edge', 1, '3'],
  ['wiki.front.edge', 1, '3'],
  ['proxy.docs', 3, '1'],
  ['docs-db-1.docs', 3, '4'],
  ['db.docs_default.docs', 3, '4'],
  ['db.edge', 1, ''],
  ['inner.edge', 1, ''],
  ['wiki.docs_default.edge', 1, ''],
  ['wiki.edge', 2, ''],
  ['wiki.front.docs', 4, ''],
  ['wiki.edge', 99, ''],
])('%s from client %d', (name, client, expected) => {
  expect(ask(name, client)).toBe(expected)
})

test("a project's own names win, even without endpoints", () => {
  service('edge/job', undefined, { [aliasesAnnotation]: 'docs-wiki-1' })
  service('edge/wiki', undefined)
  project('edge', [member('proxy', 'front'), member('wiki', 'front')])
  expect(['wiki', 'wiki.front', 'docs-wiki-1'].map((name) => ask(`${name}.edge`, 1))).toEqual(['', '', ''])
})

test('the annotations of a Service give it no names in a network, and no answers', () => {
  const copied = { [networksAnnotation]: JSON.stringify([member('wiki', 'front')]), [aliasesAnnotation]: 'wiki' }
  project('tenant', [member('wiki', 'tenant_default')])
  project('blog', [member('blog', 'front')])
  service('tenant/wiki', 8, copied)
  service('blog/blog', 9, copied)
  expect([ask('wiki.edge', 1), ask('proxy.tenant', 8), ask('wiki.edge', 8)]).toEqual(['3', '', ''])
})

test('a name of several projects resolves to all that are still members', () => {
  project('blog', [member('wiki', 'front')])
  service('blog/wiki', 9)
  expect(ask('wiki.edge', 1)).toBe('3,9')
  project('blog', '[{')
  expect(ask('wiki.edge', 1)).toBe('3')
  view.removeNamespace('docs')
  expect(ask('wiki.edge', 1)).toBe('')
})

test("a project on the client's node hides those of other nodes, even without endpoints", () => {
  project('edge', [{ ...member('proxy', 'front'), node: 'a' }])
  project('docs', [{ ...member('wiki', 'front'), node: 'b' }])
  expect(ask('wiki.edge', 1)).toBe('3')
  project('blog', [{ ...member('wiki', 'front'), node: 'a' }])
  service('blog/wiki', 9)
  expect(ask('wiki.edge', 1)).toBe('9')
  service('blog/wiki', undefined)
  expect(ask('wiki.edge', 1)).toBe('')
})

test('a local pod is a member before it is an endpoint, but only in its own namespace', () => {
  const pod = (namespace: string) => ({ metadata: { uid: namespace, namespace, labels: { app: 'edge/proxy' } } })
  view.networks.podChanged(pod('edge'), { podIP: '10.42.0.7' })
  view.networks.podChanged(pod('tenant'), { podIP: '10.42.0.1' })
  expect([ask('wiki.edge', 7), ask('wiki.edge', 1)]).toEqual(['3', ''])
  view.networks.podChanged(pod('edge'), undefined)
  expect(ask('wiki.edge', 7)).toBe('')
})
