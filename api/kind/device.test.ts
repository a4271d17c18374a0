import { afterAll, beforeAll, expect, test } from 'bun:test'
import { startTestServer, type TestServer } from '../../test/kubectl/test-server.ts'
import { clusterrolebindings, clusterroles, namespaces } from '../schema/generated/resources.ts'

let t: TestServer

beforeAll(async () => {
  t = await startTestServer()
  await grant('reporter', { verbs: ['update'], resources: ['resourceclaims/status'] })
  const driver = { resources: ['resourceclaims/driver'], resourceNames: ['print.example.org'] }
  await grant('driver', { verbs: ['update'], resources: ['resourceclaims/status'] })
  await grant('driver', { verbs: ['arbitrary-node:update'], ...driver })
})
afterAll(() => t.stop())

async function grant(user: string, rule: object): Promise<void> {
  const made = await t.client.resource(clusterroles).create({
    metadata: { generateName: `${user}-` },
    rules: [{ apiGroups: ['resource.k8s.io'], ...rule }],
  } as never)
  const name = made.metadata!.name!
  const group = 'rbac.authorization.k8s.io'
  await t.client.resource(clusterrolebindings).create({
    metadata: { name },
    roleRef: { apiGroup: group, kind: 'ClusterRole', name },
    subjects: [{ apiGroup: group, kind: 'User', name: user }],
  })
}

// biome-ignore lint/suspicious/noExplicitAny: answers are looked into freely here.
type Any = any

async function ask(method: string, path: string, body?: object, as?: string): Promise<Any> {
  const headers: Record<string, string> = { 'content-type': 'application/json' }
  if (as) headers['impersonate-user'] = as
  const response = await t.fetch(`/apis/resource.k8s.io/v1/${path}`, { method, headers, body: JSON.stringify(body) })
  const answer = (await response.json()) as Any
  return response.ok ? answer : answer.details.causes.map((cause: Any) => cause.field)
}

const claims = 'namespaces/default/resourceclaims'
const claimOf = (name: string, more: object = {}) => {
  const exactly = { deviceClassName: 'printers', ...more }
  return { metadata: { name }, spec: { devices: { requests: [{ name: 'p', exactly }] } } }
}

test('a claim is given a device once, and forgets what was told of it when it is taken away', async () => {
  const claim = await ask('POST', claims, claimOf('one'))
  const put = (status: object, as?: string) =>
    ask('PUT', `${claims}/one/status`, { ...claim, metadata: { name: 'one' }, status }, as)
  const device = { driver: 'print.example.org', pool: 'shop', device: 'd1' }
  const allocation = { devices: { results: [{ request: 'p', ...device }] } }
  const reservedFor = [{ resource: 'pods', name: 'a', uid: 'u' }]
  expect(await put({ reservedFor })).toEqual(['status.reservedFor'])
  expect(await put({ devices: [device] })).toEqual(['status.devices[0]'])
  expect(await put({ allocation }, 'reporter')).toEqual(['status.allocation'])
  expect((await put({ allocation, reservedFor })).status).toEqual({ allocation, reservedFor })

  const other = { devices: { results: [{ request: 'p', ...device, device: 'd2' }] } }
  expect(await put({ allocation: other })).toEqual(['status.allocation'])
  const reported = { allocation, reservedFor, devices: [device] }
  expect(await put(reported, 'reporter')).toEqual(['status.devices'])
  expect((await put(reported, 'driver')).status).toMatchObject(reported)
  expect((await put({ devices: [device] })).status).toEqual({})
})

test('devices that others use are for namespaces that allow it', async () => {
  expect(await ask('POST', claims, claimOf('watcher', { adminAccess: true }))).toEqual([
    'spec.devices.requests[0].adminAccess',
  ])
  const labels = { 'resource.kubernetes.io/admin-access': 'true' }
  await t.client.resource(namespaces).create({ metadata: { name: 'admins', labels } })
  const made = await ask('POST', claims.replace('default', 'admins'), claimOf('watcher', { adminAccess: true }))
  expect(made.spec.devices.requests[0].exactly.adminAccess).toBe(true)
})

test('a slice dates its taints, and keeps no lists that upstream does not know yet', async () => {
  const taints = [{ key: 'empty', effect: 'NoSchedule' }]
  const attributes = { colour: { bool: true, ints: [1] } }
  const pool = { name: 'shop', generation: 1, resourceSliceCount: 1 }
  const made = await ask('POST', 'resourceslices', {
    metadata: { name: 's' },
    spec: { driver: 'print.example.org', pool, allNodes: true, devices: [{ name: 'd1', attributes, taints }] },
  })
  expect(made.spec.devices[0].attributes).toEqual({ colour: { bool: true } })
  expect(made.spec.devices[0].taints[0].timeAdded).toMatch(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ$/)
})

test('a rule needs a taint, whose time is that of its effect', async () => {
  expect(await ask('POST', 'devicetaintrules', { metadata: { name: 'empty' } })).toContain('spec.taint.effect')
  const timeAdded = '2020-01-01T00:00:00Z'
  const taint = { key: 'worn', effect: 'None', timeAdded }
  const made = await ask('POST', 'devicetaintrules', { metadata: { name: 'worn' }, spec: { taint } })
  const put = (rule: Any, change: object) =>
    ask('PUT', 'devicetaintrules/worn', { ...rule, spec: { taint: { ...taint, ...change } } })
  const renamed = await put(made, { value: 'much' })
  expect(renamed).toMatchObject({ metadata: { generation: 2 }, spec: { taint: { timeAdded } } })
  expect((await put(renamed, { effect: 'NoExecute' })).spec.taint.timeAdded).not.toBe(timeAdded)
})

test('a shared device may be handed out in fractions, on its steps', async () => {
  const slice = (max: string) => {
    const requestPolicy = { default: '1500m', validRange: { min: '0', step: '1500m', max } }
    const devices = [{ name: 'a', allowMultipleAllocations: true, capacity: { time: { value: '4', requestPolicy } } }]
    const spec = { driver: 'a.example.org', allNodes: true, pool: { name: 'a', resourceSliceCount: 1 }, devices }
    return ask('POST', 'resourceslices?dryRun=All', { metadata: { name: 'a' }, spec })
  }
  expect((await slice('3')).kind).toBe('ResourceSlice')
  expect(await slice('2500m')).toEqual([expect.stringContaining('validRange.step')])
})

test("a driver's controller selects the slices of one pool", async () => {
  for (const name of ['upstairs', 'downstairs']) {
    const spec = { driver: 'pools.example.org', allNodes: true, pool: { name, generation: 1, resourceSliceCount: 1 } }
    await ask('POST', 'resourceslices', { metadata: { name }, spec })
  }
  const { items } = await ask(
    'GET',
    'resourceslices?fieldSelector=spec.driver=pools.example.org,spec.pool.name=upstairs',
  )
  expect(items.map(({ metadata }: Any) => metadata.name)).toEqual(['upstairs'])
})
