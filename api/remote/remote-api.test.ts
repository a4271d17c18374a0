import { afterEach, beforeEach, expect, spyOn, test } from 'bun:test'
import { silentLogger } from '../../mesh/logger/logger.ts'
import { startTestServer, type TestServer } from '../../test/kubectl/test-server.ts'
import { failureOf } from '../../test/lab/failure.ts'
import { until } from '../../test/lab/until.ts'
import { createInformer } from '../client/reflector.ts'
import { ingressNamespacesAnnotation } from '../object/edge-node.ts'
import { siteLabel } from '../object/site.ts'
import { unavailable } from '../object/status.ts'
import {
  configmaps,
  deployments,
  leases,
  namespaces,
  networkpolicies,
  nodes,
  persistentvolumeclaims,
  persistentvolumes,
  pods,
  secrets,
} from '../schema/generated/resources.ts'
import { podOn } from './test/node-fixtures.ts'
import { TestEdge } from './test/test-edge.ts'

let t: TestServer
let edge: TestEdge
let audited: string[]
const merge = { type: 'merge' } as const

beforeEach(async () => {
  audited = []
  t = await startTestServer({ audit: { write: async (line) => audited.push(line) > 0 } })
  edge = new TestEdge({ first: t })
  await edge.start()
  await edge.api.loaded
})
afterEach(async () => {
  await edge.api.stop()
  for (const server of Object.values(edge.servers)) await server.stop()
})

async function run(node: string, name: string): Promise<void> {
  await t.client.resource(secrets, 'default').create({ metadata: { name }, stringData: { key: name } })
  await t.client.resource(pods).create(podOn(node, name))
}
const remove = (name: string) => t.client.resource(pods, 'default').delete(name, { gracePeriodSeconds: 0 })
const setStatus = (name: string, status: object) =>
  t.client.resource(pods, 'default').patch(name, { status }, merge, 'status')

test('a Secret arrives with its pod, follows changes, and leaves when the pod has finished', async () => {
  const arrival = edge.api.client.resource(pods).watch({ resourceVersion: '0' })
  await run('office', 'payroll')
  await run('shop', 'till')
  for await (const event of arrival) if (event.type === 'ADDED') break
  expect(await edge.names(secrets, '0')).toEqual(['till'])
  await t.client.resource(secrets, 'default').patch('till', { data: { key: 'bmV3' } }, merge)
  expect((await edge.api.client.resource(secrets, 'default').get('till')).data).toEqual({ key: 'bmV3' })
  await setStatus('till', { phase: 'Succeeded' })
  expect(await edge.names(secrets)).toEqual([])
  expect(await failureOf(edge.names(deployments))).toMatchObject({ reason: 'Forbidden' })
})

test("a volume that is bound later brings the node's CSI Secret, but not the controller's", async () => {
  const named = (name: string) => ({ name, namespace: 'kube-system' })
  for (const name of ['stage', 'controller']) await t.client.resource(secrets).create({ metadata: named(name) })
  const [accessModes, capacity] = [['ReadWriteOnce'], { storage: '1Gi' }]
  const csi = {
    driver: 'd',
    volumeHandle: 'h',
    nodeStageSecretRef: named('stage'),
    controllerPublishSecretRef: named('controller'),
  }
  await t.client.resource(persistentvolumes).create({ metadata: { name: 'pv' }, spec: { accessModes, capacity, csi } })
  const claimRef = { name: 'data', namespace: 'default' }
  await t.client
    .resource(persistentvolumeclaims)
    .create({ metadata: claimRef, spec: { accessModes, resources: { requests: capacity } } })
  await t.client
    .resource(pods)
    .create(podOn('shop', 'db', { volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }] }))
  const seen = async () =>
    (await Promise.all([persistentvolumeclaims, persistentvolumes, secrets].map((ref) => edge.names(ref)))).flat()
  expect(await seen()).toEqual(['data'])
  await t.client.resource(persistentvolumes).patch('pv', { spec: { claimRef } }, merge)
  expect(await seen()).toEqual(['data', 'pv', 'stage'])
  await remove('db')
  expect(await seen()).toEqual([])
})

test('TLS Secrets follow the ingress annotation and the binding', async () => {
  await run('office', 'payroll')
  const tls = { metadata: { name: 'tls' }, type: 'kubernetes.io/tls', data: { 'tls.crt': '', 'tls.key': '' } }
  for (const namespace of ['default', 'kube-system']) await t.client.resource(secrets, namespace).create(tls)
  const annotated = (text: string) => ({
    metadata: { name: 'shop', annotations: { [ingressNamespacesAnnotation]: text } },
  })
  await t.client.resource(nodes).create(annotated('web, default'))
  expect(await edge.names(secrets)).toEqual(['tls'])
  await t.client.resource(nodes).patch('shop', annotated('web'), merge)
  expect(await edge.names(secrets)).toEqual([])
  const inSite = (site: string) => ({ metadata: { labels: { [siteLabel]: site } } })
  await t.client.resource(nodes).patch('shop', inSite('north'), merge)
  expect(await edge.names(secrets)).toEqual([])
  await t.client.resource(namespaces).patch('default', inSite('north'), merge)
  expect(await edge.names(secrets)).toEqual(['tls'])
  await t.client.resource(nodes).patch('shop', inSite('south'), merge)
  expect(await edge.names(secrets)).toEqual([])
})

test("other nodes' pods are summaries, and only while a NetworkPolicy exists", async () => {
  const ports = [{ name: 'http', containerPort: 80 }]
  const containers = [
    { name: 'main', image: 'private', args: ['private'], env: [{ name: 'A', value: 'private' }], ports },
  ]
  const metadata = { name: 'web', labels: { app: 'web' }, annotations: { applied: 'private' } }
  await t.client.resource(pods, 'default').create({ metadata, spec: { nodeName: 'office', containers } })
  await setStatus('web', { podIP: '10.42.1.5', message: 'private' })
  expect(await edge.names(pods)).toEqual([])
  await t.client.resource(networkpolicies, 'default').create({ metadata: { name: 'all' }, spec: { podSelector: {} } })
  const summary = await edge.api.client.resource(pods, 'default').get('web')
  expect(summary).toMatchObject({
    metadata: { labels: { app: 'web' } },
    spec: { containers: [{ ports }] },
    status: { podIP: '10.42.1.5' },
  })
  expect(JSON.stringify(summary)).not.toContain('private')
  await t.client.resource(networkpolicies, 'default').delete('all')
  expect(await edge.names(pods)).toEqual([])
})

test("Lease renewals and other nodes' pods cost no traffic, and a reconnection sends no object again", async () => {
  const lease = t.client.resource(leases, 'kube-node-lease')
  await lease.create({ metadata: { name: 'shop' }, spec: { renewTime: '2030-01-01T00:00:00.000000Z' } })
  await run('shop', 'till')
  await edge.names(pods)
  edge.receivedBytes = 0
  await lease.patch('shop', { spec: { renewTime: '2030-01-01T00:00:30.000000Z' } }, merge)
  await run('office', 'payroll')
  await edge.names(pods)
  expect(edge.receivedBytes).toBeLessThan(50)
  await edge.api.stop()
  await edge.start()
  await until('it is connected', async () => edge.api.peer === 'first')
  expect(edge.receivedBytes).toBeLessThan(110)
})

test('writes are admitted, and writes and Secrets are audited', async () => {
  const policy = JSON.stringify({ apiVersion: 'audit.k8s.io/v1', kind: 'Policy', rules: [{ level: 'Metadata' }] })
  await t.client
    .resource(configmaps, 'kube-system')
    .create({ metadata: { name: 'audit-policy' }, data: { 'policy.yaml': policy } })
  await run('shop', 'till')
  expect(await edge.names(secrets)).toEqual(['till'])
  const client = edge.api.client.as('admin')
  expect(await failureOf(client.resource(nodes).create({ metadata: { name: 'office' } }))).toMatchObject({ code: 403 })
  const own = client.resource(pods, 'default')
  const report = () => own.patch('till', { status: { phase: 'Running' } }, { type: 'strategic' }, 'status')
  expect((await report()).status?.phase).toBe('Running')
  await own.delete('till', { gracePeriodSeconds: 0 })
  expect(await failureOf(report())).toMatchObject({ reason: 'NotFound' })
  const events = audited
    .map((line) => JSON.parse(line))
    .map(({ user, verb, objectRef }) => `${user.username} ${verb} ${objectRef.resource}`)
  expect(events).toContain('system:node:shop get secrets')
  expect(events).toContain('system:node:shop delete pods')
})

test('a watch continues on the next peer when the first has no quorum, and catches up after a cut', async () => {
  edge.servers.second = await startTestServer({}, t.store)
  await run('shop', 'old')
  await edge.names(pods)
  const events: string[] = []
  const informer = createInformer(edge.api.client, pods, { log: silentLogger })
  informer.addHandler({
    added: ({ metadata }) => events.push(`+${metadata!.name}`),
    deleted: ({ metadata }) => events.push(`-${metadata!.name}`),
  })
  edge.use('first', 'second')
  spyOn(t.api.registry, 'refresh').mockRejectedValueOnce(unavailable('no quorum'))
  expect(await failureOf(edge.names(pods))).toMatchObject({ code: 503 })
  await until('it has moved', async () => edge.api.peer === 'second')
  edge.use()
  await remove('old')
  await run('shop', 'new')
  edge.use('first')
  await until('it has caught up', async () => events.length === 3)
  informer.stop()
  expect(events).toEqual(['+old', '+new', '-old'])
})

test('a silent peer is left', async () => {
  await edge.api.stop()
  edge.peers = ['silent', 'first']
  await edge.start({ silenceMs: 200 })
  await until('it has moved', async () => edge.api.peer === 'first')
})

test('an older state replaces the replica only if a quorum confirms it', async () => {
  edge.servers.older = await startTestServer()
  const refresh = spyOn(edge.servers.older.api.registry, 'refresh').mockRejectedValue(unavailable('no quorum'))
  await run('shop', 'till')
  await edge.names(pods)
  edge.use('older')
  await until('it was refused', async () => edge.attempts > 2)
  expect(await edge.names(pods, '0')).toEqual(['till'])
  refresh.mockRestore()
  await until('it is connected', async () => edge.api.peer === 'older')
  expect(await edge.names(pods, '0')).toEqual([])
})

test.each([
  ['too long', '\x7f\0\0\0'],
  ['not JSON', '\0\0\0\x02\0{'],
  ['not a hello', '\0\0\0\x05\0null'],
])('a message that is %s ends the stream', async (_, text) => {
  await edge.api.stop()
  const tunnel = edge.connect('first')
  tunnel.write(Buffer.from(text))
  await new Promise<void>((closed) => tunnel.on('close', closed))
})

test("a node cannot get a finished pod's Secret back by reporting the pod as running", async () => {
  await run('shop', 'till')
  await setStatus('till', { phase: 'Succeeded' })
  const report = (status: object) =>
    edge.api.client.resource(pods, 'default').patch('till', { status }, merge, 'status')
  await report({ message: 'done' })
  for (const phase of ['Running', null]) expect(await failureOf(report({ phase }))).toMatchObject({ code: 403 })
  expect(await edge.names(secrets)).toEqual([])
})

test('a peer is not used if it was replaced while its stream was opening', async () => {
  await edge.api.stop()
  edge.servers.second = await startTestServer()
  const opening = Promise.withResolvers<void>()
  await edge.start({ connect: (peer) => opening.promise.then(() => edge.connect(peer)) })
  edge.use('second')
  opening.resolve()
  await until('it has a peer', async () => edge.api.peer !== undefined)
  expect(edge.api.peer).toBe('second')
})
