import { afterAll, beforeAll, expect, test } from 'bun:test'
import type { Client } from '../../../../../api/client/client.ts'
import { closeMemoryApi, type MemoryApi, openMemoryApi } from '../../../../../api/local/test/memory-api.ts'
import { edgeLabel } from '../../../../../api/object/edge-node.ts'
import { autonomyLabel, bindingLabels, siteLabel } from '../../../../../api/object/site.ts'
import * as kinds from '../../../../../api/schema/generated/resources.ts'
import { failureOf } from '../../../../../test/lab/failure.ts'
import { branchGate } from './gate.ts'

let memory: MemoryApi
let person: Client
const containers = [{ name: 'main', image: 'web:1' }]
const labels = { app: 'web' }
const spec = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers } } }
const named = (name: string, kind?: string) => ({
  metadata: {
    name,
    ownerReferences: kind ? [{ apiVersion: 'apps/v1', kind, name: 'web', uid: 'u', controller: true }] : [],
  },
})
const pods = () => person.resource(kinds.pods, 'retail')
const deployments = () => person.resource(kinds.deployments, 'retail')

beforeAll(async () => {
  memory = await openMemoryApi()
  const { api, client } = memory
  const gate = branchGate('shop')
  // In-process clients are trusted. Bob stands for a client over HTTP.
  api.registry.admission.add({
    ...gate,
    mutate: ({ context, ...request }) =>
      gate.mutate!({ ...request, context: { ...context, isTrusted: context.user.name !== 'bob' } }),
  })
  person = api.client('bob')
  await client.resource(kinds.namespaces).create({ metadata: { name: 'retail', labels: { [autonomyLabel]: 'site' } } })
  await client.resource(kinds.deployments, 'retail').create({ ...named('web'), spec })
  await client.resource(kinds.replicasets, 'retail').create({ ...named('web', 'Deployment'), spec })
  for (const name of ['shop', 'office']) {
    await client.resource(kinds.nodes).create({ metadata: { name, labels: { [siteLabel]: name } } })
    await client
      .resource(kinds.pods, 'retail')
      .create({ ...named(name, 'ReplicaSet'), spec: { containers, nodeName: name } })
  }
  await client
    .resource(kinds.pods, 'retail')
    .create({ ...named('db', 'StatefulSet'), spec: { containers, nodeName: 'shop' } })
})
afterAll(() => closeMemoryApi(memory))

test("people change Deployments, ConfigMaps and Secrets, and delete the site's pods of a Deployment", async () => {
  await person.resource(kinds.configmaps, 'retail').create(named('a'))
  await person.resource(kinds.secrets, 'retail').create(named('a'))
  await deployments().updateScale({ ...named('web'), spec: { replicas: 3 } })
  await pods().delete('shop')
  expect((await pods().get('shop')).metadata!.deletionTimestamp).toBeDefined()
})

test.each<[string, () => Promise<unknown>]>([
  ['namespace default does not have the label', () => person.resource(kinds.configmaps, 'default').create(named('a'))],
  ['namespaces belong to the whole cluster', () => person.resource(kinds.namespaces).create(named('a'))],
  ['a holder on each side', () => person.resource(kinds.leases, 'retail').create(named('a'))],
  ['only Deployments, ConfigMaps and Secrets', () => pods().create({ ...named('a'), spec: { containers } })],
  ['may still use this Deployment', () => deployments().delete('web')],
  [
    'status would not be merged',
    () => deployments().patch('web', { status: { replicas: 1 } }, { type: 'merge' }, 'status'),
  ],
  ['node office in another site', () => pods().delete('office')],
  ["only a Deployment's pods", () => pods().delete('db')],
  ["only a Deployment's pods", () => pods().createSubresource('db', 'eviction', named('db'))],
])('a refusal gives the reason: %s', async (reason, write) => {
  expect(await failureOf(write())).toMatchObject({ code: 403, message: expect.stringContaining(reason) })
})

test.each(['shop', 'office'])('only its own site restarts a StatefulSet that is bound to %s', async (site) => {
  const { client } = memory
  await client.resource(kinds.namespaces).create({ metadata: { name: site, labels: bindingLabels(site) } })
  await client.resource(kinds.statefulsets, site).create({ ...named('web'), spec })
  await client.resource(kinds.pods, site).create({ ...named('web-0', 'StatefulSet'), spec: { containers } })
  const codeOf = (write: Promise<unknown>) =>
    write.then(
      () => 200,
      ({ code }) => code,
    )
  const change = (spec: object) =>
    codeOf(person.resource(kinds.statefulsets, site).patch('web', { spec }, { type: 'merge' }))
  const metadata = { annotations: { 'kubectl.kubernetes.io/restartedAt': 'now' } }
  const expected = site === 'shop' ? 200 : 403
  expect(await codeOf(person.resource(kinds.pods, site).delete('web-0'))).toBe(expected)
  expect(await change({ template: { metadata } })).toBe(expected)
  expect(await change({ template: { metadata }, replicas: 2 })).toBe(403)
  expect(await change({ template: { metadata, spec: { containers: [{ name: 'main', image: 'web:2' }] } } })).toBe(403)
  await client.resource(kinds.controllerrevisions, site).create({ ...named('old'), revision: 1, data: { spec } })
  await client
    .resource(kinds.statefulsets, site)
    .patch('web', { status: { currentRevision: 'old' } }, { type: 'merge' }, 'status')
  expect(await change({ template: { metadata } })).toBe(403)
})

test.each([
  ['till', 'not a full peer', { [edgeLabel]: 'true' }, undefined],
  ['remote', 'not a full peer', { [siteLabel]: 'office' }, undefined],
  ['gpu', 'ResourceClaim', {}, [{ name: 'gpu', resourceClaimName: 'gpu' }]],
])('a StatefulSet on the node %s is not restarted: %s', async (name, reason, labels, resourceClaims) => {
  const { client } = memory
  await client.resource(kinds.nodes).create({ metadata: { name, labels: { [siteLabel]: 'shop', ...labels } } })
  await client.resource(kinds.namespaces).create({ metadata: { name } })
  await client.resource(kinds.statefulsets, name).create({ ...named('web'), spec })
  await client
    .resource(kinds.pods, name)
    .create({ ...named('web-0', 'StatefulSet'), spec: { containers, nodeName: name, resourceClaims } })
  const merge = { type: 'merge' } as const
  await client.resource(kinds.namespaces).patch(name, { metadata: { labels: bindingLabels('shop') } }, merge)
  const template = { metadata: { annotations: { 'kubectl.kubernetes.io/restartedAt': 'now' } } }
  const sets = person.resource(kinds.statefulsets, name)
  expect((await failureOf(sets.patch('web', { spec: { template } }, merge))).message).toContain(reason)
  expect((await failureOf(person.resource(kinds.pods, name).delete('web-0'))).message).toContain(reason)
})

test('the authentication configuration cannot be written, even if kube-system is autonomous', async () => {
  const metadata = { name: 'kube-system', labels: { [autonomyLabel]: 'site' } }
  await memory.client.resource(kinds.namespaces).create({ metadata })
  const configMaps = person.resource(kinds.configmaps, 'kube-system')
  await configMaps.create(named('a'))
  expect(await failureOf(configMaps.create(named('authentication-configuration')))).toMatchObject({ code: 403 })
})
