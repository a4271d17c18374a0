import { expect, test } from 'bun:test'
import { startLocalApi } from '../../../../api/local/local-api.ts'
import { namespaces, networkpolicies, services } from '../../../../api/schema/generated/resources.ts'
import { systemClock as clock } from '../../../../mesh/clock/clock.ts'
import { silentLogger as log } from '../../../../mesh/logger/logger.ts'
import { MemoryStore } from '../../../../mesh/store/test/memory.ts'
import { until } from '../../../../test/lab/until.ts'
import { Publications } from '../../../network/ownership/publications.ts'
import { HostOwners } from '../ingress/model/host-owners.ts'
import { storedObjects } from '../ingress/test/stored-objects.ts'
import { publishAnnotation, statusAnnotation } from './annotations.ts'
import { Publisher } from './publisher.ts'

test('a service is told what came of its annotation, and not of the one before', async () => {
  const api = await startLocalApi({ store: new MemoryStore({ clock }), clock, log, peer: 'one' })
  const client = api.client('test')
  await client.resource(namespaces).create({ metadata: { name: 'shop' } })
  const all = client.resource(services, 'shop')
  const asking = (text: string) => ({ metadata: { name: 'web', annotations: { [publishAnnotation]: text } } })
  const states = [await all.create({ ...asking('1:1'), spec: { ports: [{ port: 80 }] } })]
  states.push(await all.patch('web', asking('2:2'), { type: 'merge' }))
  const node = { metadata: { name: 'one' }, status: { conditions: [{ type: 'Ready', status: 'True' }] } }
  const told: string[] = []
  const publisher = new Publisher({
    client,
    clock,
    log,
    nodeName: 'one',
    nodeAddress: '',
    serviceCidr: '10.43.0.0/16',
    runDirectory: '',
    view: () => api.registry.view(),
    seed: () => new Uint8Array(32),
    rendezvous: () => [],
    events: { record: ({ message }) => told.push(message) },
    access: {
      service: () => undefined,
      surroundings: () => ({ avoided: new Map(), siteNodes: new Set<string>() }),
      slices: () => [],
      nodes: () => [node],
      namespace: () => undefined,
      portOwners: () => undefined,
      setPublishedListeners() {},
      followServices() {},
      admit() {},
      setRouted() {},
      areRulesCurrent: () => true,
      setProxyServing() {},
      isProxyServing: () => true,
      setShuttingDown() {},
      isShuttingDown: () => false,
      followProxy() {},
      publications: new Publications(),
      async leadHere() {},
    },
    hostOwners: async () => new HostOwners(storedObjects([])),
    // It sees the change one look late.
    objects: () => [{ kind: 'Service', object: states.length > 1 ? states.shift()! : states[0]! }],
  })
  publisher.changed()
  await until('it is told', () => told.length > 0).finally(() => publisher.stop())
  const { metadata, status } = await all.get('web')
  await api.stop()
  expect([...told, metadata!.annotations![statusAnnotation], status!.conditions![0]!.message]).toEqual(
    Array(3).fill(expect.stringContaining('"2:2" matches no TCP port')),
  )
})

test.each<[string, string | undefined, string]>([
  ['10.44.0.1', undefined, 'the endpoint 10.44.0.1 is left out'],
  ['10.43.0.1', '10.43.0.1', 'the endpoint 10.43.0.1 is left out'],
  ['10.44.0.1', '10.44.0.1', 'there is no reverse tunnel server'],
  ['192.168.77.20', undefined, 'there is no reverse tunnel server'],
  ['10.42.0.5', undefined, 'admit no client of port 2222'],
])('an endpoint at %s, with a grant of %s: %s', async (address, granted, expected) => {
  const api = await startLocalApi({ store: new MemoryStore({ clock }), clock, log, peer: 'one' })
  const client = api.client('test')
  const annotations = granted ? { 'skein.local/allowed-addresses': granted } : undefined
  const shop = await client.resource(namespaces).create({ metadata: { name: 'shop', annotations } })
  const metadata = { name: 'web', annotations: { [publishAnnotation]: '2222:22' } }
  const object = await client
    .resource(services, 'shop')
    .create({ metadata, spec: { selector: { app: 'git' }, ports: [{ port: 22 }] } })
  if (address.startsWith('10.42.'))
    await client.resource(networkpolicies, 'shop').create({ metadata: { name: 'deny' }, spec: { podSelector: {} } })
  const status = {
    conditions: [{ type: 'Ready', status: 'True' }],
    addresses: [{ type: 'InternalIP', address: '10.44.0.1' }],
  }
  const slice = { addressType: 'IPv4', ports: [{ port: 22 }], endpoints: [{ addresses: [address], nodeName: 'one' }] }
  const told: string[] = []
  const publisher = new Publisher({
    client,
    clock,
    log,
    nodeName: 'one',
    nodeAddress: '',
    runDirectory: '',
    view: () => api.registry.view(),
    serviceCidr: '10.43.0.0/16',
    seed: () => new Uint8Array(32),
    rendezvous: () => [],
    objects: () => [{ kind: 'Service', object }],
    events: { record: ({ message }) => told.push(message) },
    access: {
      service: () => object,
      surroundings: () => ({ avoided: new Map(), siteNodes: new Set<string>() }),
      slices: () => [slice],
      nodes: () => [{ metadata: { name: 'one' }, status }],
      namespace: () => shop,
      portOwners: () => undefined,
      setPublishedListeners() {},
      followServices() {},
      admit() {},
      setRouted() {},
      areRulesCurrent: () => true,
      setProxyServing() {},
      isProxyServing: () => true,
      setShuttingDown() {},
      isShuttingDown: () => false,
      followProxy() {},
      publications: new Publications(),
      async leadHere() {},
    },
    hostOwners: async () => new HostOwners(storedObjects([])),
  })
  publisher.changed()
  await until('it is told', () => told.length > 0).finally(() => publisher.stop())
  await api.stop()
  expect(told[0]).toContain(expected)
})
