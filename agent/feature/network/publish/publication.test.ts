import { expect, test } from 'bun:test'
import type { Service } from '../../../../api/schema/generated/types/core-v1.ts'
import { claimsAnnotation } from '../../../../api/schema/service/port-claims.ts'
import { PortOwners } from '../../../network/ownership/port-owners.ts'
import { HostOwners } from '../ingress/model/host-owners.ts'
import { storedObjects } from '../ingress/test/stored-objects.ts'
import { decodeStatus, encodeStatus, entranceAnnotation, publishAnnotation } from './annotations.ts'
import { type Published, readPublications, sharedListeners, statusOf } from './publication.ts'
import type { OfferResponse } from './tunnel-connection.ts'

const metadataOf = (namespace: string, text?: string) => ({
  name: 'web',
  namespace,
  ...(text !== undefined && { annotations: { [publishAnnotation]: text } }),
})
const ports = [{ name: 'ssh', port: 22 }, { port: 80 }, { port: 53, protocol: 'UDP' }]
const service = (namespace: string, text: string): Published => ({
  kind: 'Service',
  object: { metadata: metadataOf(namespace, text), spec: { ports } },
})
const ingress = (namespace: string, host: string, text?: string): Published => ({
  kind: 'Ingress',
  object: { kind: 'Ingress', metadata: metadataOf(namespace, text), spec: { rules: [{ host }] } },
})

test.each<[Published[], string]>([
  [[service('a', 'True')], '22>22 80>80'],
  [[ingress('a', 'shop.example'), service('a', '2222:ssh, 80 Shop.example')], '2222>22 80>80 shop.example>proxy'],
  [[service('a', '80,53')], '80>80 "53" matches no TCP port'],
  [[service('a', 'yes')], '"yes" cannot be published'],
  [[service('a', '')], 'it has no host or TCP port'],
  [[service('b', '80'), service('a', '80')], 'port 80 belongs to the service a/web'],
  [[ingress('a', 'shop.example', 'true')], 'shop.example>proxy'],
  [[ingress('a', '*.example', 'true')], '"*.example" cannot be published'],
  [[ingress('b', 'office.example'), service('a', 'office.example')], 'office.example belongs to the namespace b'],
  [
    [ingress('b', '*.office.example'), service('a', 'HR.office.example.')],
    'hr.office.example belongs to the namespace b',
  ],
])('case %#', (all, expected) => {
  const owners = new HostOwners(storedObjects(all.map(({ object }) => object)))
  const { routes, faults } = readPublications(all, { slices: () => [] }, owners).at(-1)!
  expect([...routes.map(({ route, to }) => `${route}>${to?.port ?? 'proxy'}`), ...faults].join(' ')).toStartWith(
    expected,
  )
})

test('a name needs an owner', () => {
  const all = [ingress('a', 'shop.example', 'shop.example, any.example')]
  const owners = new HostOwners(storedObjects(all.map(({ object }) => object)))
  expect(readPublications(all, { slices: () => [] }, owners)).toMatchObject([
    { routes: [{ route: 'shop.example' }], faults: [expect.stringContaining('has the host any.example')] },
  ])
})

test('one entrance is enough; a failure is told when all have answered', () => {
  const answers = new Map<string, OfferResponse | undefined>()
  expect(statusOf([22], answers)?.detail).toStartWith('there is no reverse tunnel server')
  answers.set('a', { routes: [], refusal: 'down' }).set('b', undefined)
  expect(statusOf([22], answers)).toBeUndefined()
  expect(statusOf([22], answers.set('b', { routes: [[22, 'taken']] }))?.detail).toBe(
    'port 22 is not reachable at a: down; nor at b: taken',
  )
  const reached = statusOf([22], answers.set('b', { routes: [[22, '']] }))!
  expect(encodeStatus(reached)).toBe('reached: port 22 at b')
  expect(decodeStatus('reached: port 22 at b')).toEqual({ isReached: true, detail: 'port 22 at b' })
})

test('a published port goes to the oldest claim, also against a LoadBalancer on the entrance', () => {
  const at = (seconds: number) => new Date(seconds * 1000).toISOString()
  const since = (namespace: string, createdSeconds: number, claimedSeconds: number): Published => {
    const { metadata, spec } = service(namespace, '2222:ssh').object as Service
    const claims = JSON.stringify([{ time: at(claimedSeconds), claims: ['published/2222'] }])
    const annotations = { ...metadata!.annotations, [claimsAnnotation]: claims }
    return {
      kind: 'Service',
      object: { metadata: { ...metadata, annotations, creationTimestamp: at(createdSeconds) }, spec },
    }
  }
  const faultsWith = (holderSeconds: number) => {
    const holder = {
      metadata: { namespace: 'c', name: 'git', creationTimestamp: at(holderSeconds) },
      spec: { ports: [{ port: 2222 }], externalIPs: ['51.10.0.1'] },
    }
    const entrance = {
      metadata: { name: 'one', annotations: { [entranceAnnotation]: '10.44.0.1:28473' } },
      status: { addresses: [{ type: 'ExternalIP', address: '51.10.0.1' }] },
    }
    const sources = { services: [holder], nodes: [entrance], serviceRanges: [], apiAddresses: [] }
    const access = { slices: () => [], portOwners: () => new PortOwners({ ...sources, namespace: () => undefined }) }
    const all = readPublications([since('a', 1, 30), since('b', 20, 20)], access, new HostOwners(storedObjects([])))
    return all.map(({ faults }) => faults.join().split(':')[0])
  }
  expect(faultsWith(40)).toEqual(['port 2222 belongs to the service b/web', ''])
  expect(faultsWith(10)).toEqual(Array(2).fill('port 2222 belongs to the Service c/git'))
})

test('a LoadBalancer shares only sockets that the entrance has opened for it, until they are closed', () => {
  const object = { metadata: metadataOf('a', '22 80'), spec: { type: 'LoadBalancer', ports } }
  const all: Published[] = [{ kind: 'Service', object }, service('b', '2222:22')]
  const publications = readPublications(all, { slices: () => [] }, new HostOwners(storedObjects([])))
  const shared = sharedListeners(publications, [80, 2222], [])
  expect(shared).toEqual([{ protocol: 'TCP', port: 80, namespace: 'a' }])
  expect([sharedListeners([], [80], shared), sharedListeners([], [], shared)]).toEqual([shared, []])
})
