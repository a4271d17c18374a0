import { afterAll, beforeAll, expect, test } from 'bun:test'
import { systemClock } from '../../../mesh/clock/clock.ts'
import { startTestServer, type TestServer } from '../../../test/kubectl/test-server.ts'
import {
  clusterrolebindings,
  configmaps,
  events,
  namespaces,
  nodes,
  rolebindings,
  roles,
} from '../../schema/generated/resources.ts'

const maps = '/api/v1/namespaces/default/configmaps'
const budgetBytes = 100 * 2 ** 20
const memory = { budgetBytes, liveBytes: 0, garbageBytes: 0, collections: 0 }
let skewMs = 0
let t: TestServer

beforeAll(async () => {
  t = await startTestServer({
    clock: Object.assign(Object.create(systemClock), { monotonicMs: () => systemClock.monotonicMs() + skewMs }),
    memory: {
      budgetBytes,
      usedBytes() {
        // Waiting requests reach their deadline after a few measurements.
        skewMs += 2000
        return memory.liveBytes + memory.garbageBytes
      },
      collect() {
        memory.garbageBytes = 0
        memory.collections++
      },
    },
  })
})
afterAll(() => t.stop())

function use(liveBytes: number, garbageBytes: number): void {
  Object.assign(memory, { liveBytes, garbageBytes, collections: 0 })
  skewMs += 10_000
}

function send(method: string, path: string, body?: object, headers = {}): Promise<Response> {
  const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json'
  return t.fetch(path, { method, headers: { 'content-type': type, ...headers }, body: JSON.stringify(body) })
}

test('a write waits until garbage has been collected', async () => {
  use(budgetBytes / 2, budgetBytes / 2)
  expect((await send('POST', maps, { metadata: { name: 'delayed' } })).status).toBe(201)
  expect(memory.collections).toBe(1)
  expect(t.server.exhaustedMemoryBudget()).toBeUndefined()
})

test('a node whose budget stays used up rejects writes that add data', async () => {
  use(0, 0)
  await send('POST', maps, { metadata: { name: 'kept' } })
  use(budgetBytes, 0)
  const refused = await send('POST', maps, { metadata: { name: 'refused' } })
  expect([refused.status, refused.headers.get('retry-after')]).toEqual([429, '5'])
  expect(await refused.text()).toContain('memory budget of 100 MiB')
  expect((await send('GET', `${maps}/refused`)).status).toBe(404)
  expect((await send('PATCH', `${maps}/kept`, { data: { large: 'x'.repeat(2000) } })).status).toBe(429)
  use(0, 0)
  expect((await send('POST', maps, { metadata: { name: 'refused' } })).status).toBe(201)
})

test('a rejection is reported until there is room, and for at least five minutes', async () => {
  const reportedAfter = (elapsedMs: number, liveBytes: number): number | undefined => {
    use(liveBytes, 0)
    skewMs += elapsedMs
    return t.server.exhaustedMemoryBudget()
  }
  use(budgetBytes, 0)
  expect((await send('POST', maps, { metadata: { name: 'reported' } })).status).toBe(429)
  expect(reportedAfter(60_000, 0)).toBe(budgetBytes)
  expect(reportedAfter(300_000, budgetBytes)).toBe(budgetBytes)
  expect(reportedAfter(0, 0)).toBeUndefined()
  expect(reportedAfter(0, budgetBytes)).toBeUndefined()
})

test('controllers, Leases, status, small patches and deletions continue meanwhile', async () => {
  use(budgetBytes, 0)
  await t.client.resource(configmaps).create({ metadata: { name: 'own', namespace: 'default' } })
  const responses = [
    await send('POST', '/apis/coordination.k8s.io/v1/namespaces/default/leases', { metadata: { name: 'lease' } }),
    await send('PUT', '/api/v1/namespaces/default/status', { metadata: { name: 'default' }, status: {} }),
    await send('PATCH', `${maps}/own`, { metadata: { finalizers: null } }),
    await send('DELETE', `${maps}/own`),
  ]
  expect(responses.map(({ status }) => status)).toEqual([201, 200, 200, 200])
})

test('objects are reported before they reach their limit, even if no client of this node wrote them', async () => {
  const client = t.client.resource(configmaps)
  const names = Array.from({ length: 42 }, (_, index) => `near-${index}`)
  for (const name of names) {
    expect(t.server.objectsNearLimit()).toBeUndefined()
    await client.create({ metadata: { name, namespace: 'default' }, data: { text: 'x'.repeat(1_000_000) } })
  }
  const metrics = await (await t.fetch('/metrics')).text()
  const bytes = Number(/^skein_api_objects_bytes (\d+)/m.exec(metrics)![1])
  expect(t.server.objectsNearLimit()).toMatchObject({ bytes, limitBytes: budgetBytes / 2 })
  // Slightly less than 80 % does not end the warning.
  await send('DELETE', `${maps}/${names.pop()}`)
  const { namespace, bytes: namespaceBytes } = t.server.objectsNearLimit()!.largest
  expect([namespace, Math.round(namespaceBytes / 1e6)]).toEqual(['default', 41])
  for (const name of names) await send('DELETE', `${maps}/${name}`)
  expect(t.server.objectsNearLimit()).toBeUndefined()
})

test('objects that compress well are rejected once a start would have no room for them', async () => {
  const create = (name: string) => send('POST', maps, { metadata: { name }, data: { text: 'x'.repeat(1_000_000) } })
  use(0, 0)
  let count = 0
  while (count < 60 && (await create(`large-${count}`)).ok) count++
  // The first 53 exceed half of 100 MiB.
  expect(count).toBe(53)
  const refused = await create('one-more')
  expect([refused.status, refused.headers.get('retry-after'), memory.collections]).toEqual([429, null, 0])
  expect(await refused.text()).toContain('objects take 51 MiB, more than half')
  skewMs += 600_000
  expect(t.server.exhaustedMemoryBudget()).toBe(budgetBytes)
  expect((await send('DELETE', `${maps}/large-0`)).status).toBe(200)
  expect((await create('large-0')).status).toBe(201)
})

test('then no other write may add much, and beyond a reserve a tenant may add nothing', async () => {
  const leases = '/apis/coordination.k8s.io/v1/namespaces/default/leases'
  const metadata = { name: 'tenant', namespace: 'default' }
  const apiGroup = 'rbac.authorization.k8s.io'
  await t.client.resource(roles).create({ metadata, rules: [{ apiGroups: ['*'], resources: ['*'], verbs: ['*'] }] })
  await t.client.resource(rolebindings).create({
    metadata,
    roleRef: { apiGroup, kind: 'Role', name: 'tenant' },
    subjects: [{ apiGroup, kind: 'User', name: 'tenant' }],
  })
  const asTenant = async (method: string, path: string, body: object, headers = {}) =>
    (await send(method, path, body, { 'impersonate-user': 'tenant', ...headers })).status
  const lease = (name: string, annotation = '') => ({ metadata: { name, annotations: { a: annotation } } })
  const text = 'x'.repeat(1_000_000)
  const jsonPatch = { 'content-type': 'application/json-patch+json' }
  expect(await asTenant('POST', leases, lease('large', 'x'.repeat(2000)))).toBe(429)
  expect(await asTenant('POST', leases, lease('small', 'x'.repeat(200)))).toBe(201)
  await t.client.resource(configmaps).create({ metadata, data: { a: 'x'.repeat(2000) } })
  const copy = [{ op: 'copy', from: '/data/a', path: '/data/b' }]
  expect(await asTenant('PATCH', `${maps}/tenant`, copy, jsonPatch)).toBe(429)

  const own = (name: string) =>
    t.client.resource(configmaps).create({ metadata: { ...metadata, name }, data: { text } })
  await own('own-1')
  await expect(own('own-2')).rejects.toThrow('the namespace default has')
  await t.client.resource(configmaps).create({ metadata: { name: 'own-2', namespace: 'kube-system' }, data: { text } })
  expect(await asTenant('POST', leases, lease('another'))).toBe(429)
  expect(await asTenant('PUT', `${maps}/own-1`, { metadata: { name: 'own-1' }, data: { text: text.slice(999) } })).toBe(
    200,
  )
  expect((await send('POST', leases, lease('administrator'))).status).toBe(201)
})

test('another namespace still gets a part of the reserve', async () => {
  await t.client.resource(namespaces).create({ metadata: { name: 'quiet' } })
  const create = (sizeBytes: number) =>
    send('POST', '/api/v1/namespaces/quiet/configmaps', {
      metadata: { generateName: 'm' },
      data: { a: 'x'.repeat(sizeBytes) },
    })
  expect([(await create(900_000)).status, (await create(900_000)).status, (await create(5000)).status]).toEqual([
    201, 429, 201,
  ])
})

test('an administrator who is bound by RBAC can set a quota, even if the memory is used up', async () => {
  const apiGroup = 'rbac.authorization.k8s.io'
  await t.client.resource(clusterrolebindings).create({
    metadata: { name: 'alice' },
    roleRef: { apiGroup, kind: 'ClusterRole', name: 'cluster-admin' },
    subjects: [{ apiGroup, kind: 'User', name: 'alice' }],
  })
  const quota = { metadata: { name: 'all', annotations: { a: 'x'.repeat(2000) } }, spec: { hard: { pods: '1' } } }
  const create = async (user: string) =>
    (await send('POST', '/api/v1/namespaces/default/resourcequotas', quota, { 'impersonate-user': user })).status
  use(budgetBytes, 0)
  expect([await create('tenant'), await create('alice')]).toEqual([429, 201])
  use(0, 0)
})

test('the oldest Events are deleted before anything is rejected', async () => {
  for (let index = 0; index < 15; index++) await send('DELETE', `${maps}/large-${index}`)
  const names = async () =>
    (await t.client.resource(events, 'default').list()).items.map(({ metadata }) => metadata!.name)
  for (let index = 0; index < 25; index++) {
    const event = {
      metadata: { name: `e${index}` },
      involvedObject: { namespace: 'default' },
      message: 'x'.repeat(1e6),
    }
    expect((await send('POST', '/api/v1/namespaces/default/events', event)).status).toBe(201)
  }
  expect([(await names()).includes('e0'), (await names()).includes('e24')]).toEqual([false, true])
})

test('the full peer with the least memory sets the limit', async () => {
  const metadata = { name: 'small', annotations: { 'skein.local/memory-limit': `${64 * 2 ** 20}` } }
  await t.client.resource(nodes).create({ metadata, status: { capacity: { memory: '8Gi' } } })
  use(0, 0)
  expect(t.server.objectsNearLimit()).toMatchObject({ limitBytes: 28 * 2 ** 20, smallestNode: 'small' })
  expect((await send('POST', maps, { metadata: { name: 'more' }, data: { a: 'x'.repeat(5000) } })).status).toBe(429)
})
