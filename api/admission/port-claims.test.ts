import { afterAll, beforeAll, expect, test } from 'bun:test'
import { startTestServer, type TestServer } from '../../test/kubectl/test-server.ts'
import { failureOf } from '../../test/lab/failure.ts'
import { ingresses, networkpolicies, services } from '../schema/generated/resources.ts'
import type { Service } from '../schema/generated/types/core-v1.ts'
import { ClaimStamps, claimsAnnotation, stampedClaims } from '../schema/service/port-claims.ts'
import { serviceSizeError } from '../schema/service/service-size.ts'

let t: TestServer
beforeAll(async () => {
  t = await startTestServer()
})
afterAll(() => t.stop())

const ports = (...numbers: number[]) => numbers.map((port) => ({ name: `p${port}`, port }))

test('each claim keeps its time and author, whatever a client writes into the annotation', async () => {
  const body = JSON.stringify({ metadata: { name: 'web' }, spec: { type: 'LoadBalancer', ports: ports(80) } })
  const init = { method: 'POST', body, headers: { 'content-type': 'application/json' } }
  const created = (await (await t.fetch('/api/v1/namespaces/default/services', init)).json()) as Service
  const all = t.api.client('tenant').resource(services, 'default')
  const forged = '[{"time":"2000-01-01T00:00:00Z","byAdministrator":true,"claims":["TCP/80","TCP/443"]}]'
  const edit = { metadata: { annotations: { [claimsAnnotation]: forged } }, spec: { ports: ports(80, 443) } }
  const edited = await all.patch('web', edit, { type: 'merge' })
  const stamps = new ClaimStamps(edited)
  expect(stamps.of('LoadBalancer', 'TCP/80')).toEqual({
    ...new ClaimStamps(created).of('TCP/80'),
    author: 'administrator',
  })
  expect(stamps.of('LoadBalancer', 'TCP/443').author).toBe('user')
  const stripped = await all.patch('web', { metadata: { annotations: null } }, { type: 'merge' })
  expect(stripped.metadata!.annotations).toEqual(edited.metadata!.annotations)
  const throughStatus = await all.patch('web', { metadata: edit.metadata }, { type: 'merge' }, 'status')
  expect(throughStatus.metadata!.annotations).toEqual(edited.metadata!.annotations)
  const plain = await all.patch('web', { spec: { type: 'ClusterIP' } }, { type: 'merge' })
  expect(new ClaimStamps(plain).of('TCP/80').author).toBe('unknown')
})

test('a Service of an earlier release gets a stamp only for what is added to it', () => {
  const stored = { spec: { type: 'LoadBalancer', ports: ports(80) } }
  const request = { nowMs: 5000, isByAdministrator: () => false }
  expect(stampedClaims(stored, stored, request)).toBeUndefined()
  const grown = { spec: { ...stored.spec, externalIPs: ['203.0.113.1'] } }
  expect(JSON.parse(stampedClaims(grown, stored, request)!)).toEqual([
    { time: '1970-01-01T00:00:05.000Z', claims: ['203.0.113.1'] },
  ])
})

test('a stored Service that is too large can be updated and shrunk, and cannot grow', () => {
  const wide = (count: number) => ({ spec: { ports: ports(...Array(count).keys()), externalIPs: Array(99).fill('') } })
  expect([200, 150, 201].map((count) => serviceSizeError(wide(count), wide(200)) !== undefined)).toEqual([
    false,
    false,
    true,
  ])
})

test('a NetworkPolicy with too many selectors is refused with the limit', async () => {
  const from = Array.from({ length: 251 }, (_, i) => ({ podSelector: { matchLabels: { app: `a${i}` } } }))
  const creating = t.client
    .resource(networkpolicies, 'default')
    .create({ metadata: { name: 'wide' }, spec: { ingress: [{ from }] } })
  expect(await failureOf(creating)).toMatchObject({ message: expect.stringContaining('251 different peer selectors') })
})

test("the API server's records do not count towards the size of an object's annotations", async () => {
  const metadata = { name: 'full', annotations: { note: 'x'.repeat(256 * 1024 - 4) } }
  const spec = { type: 'LoadBalancer', ports: ports(80) }
  const service = await t.client.resource(services, 'default').create({ metadata, spec })
  const all = t.client.resource(ingresses, 'default')
  const ingress = await all.create({ metadata, spec: { rules: [{ host: 'shop.test' }] } })
  expect([service, ingress].map((one) => Object.keys(one.metadata!.annotations!).length)).toEqual([2, 2])
  const tooLong = all.patch('full', { metadata: { annotations: { more: '' } } }, { type: 'merge' })
  expect(await failureOf(tooLong)).toMatchObject({ message: expect.stringContaining('262144') })
})
