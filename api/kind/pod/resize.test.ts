import { afterAll, beforeAll, expect, test } from 'bun:test'
import { startTestServer, type TestServer } from '../../../test/kubectl/test-server.ts'
import { limitranges, nodes, pods, resourcequotas } from '../../schema/generated/resources.ts'
import type { Container, Pod, PodSpec } from '../../schema/generated/types/core-v1.ts'

// What upstream's ValidatePodResize, its PodResizeValidator, quotas and limit ranges make of a resize.

let t: TestServer

beforeAll(async () => {
  t = await startTestServer()
  const made = await t.client.resource(nodes).create({ metadata: { name: 'n' } })
  const allocatable = { cpu: '2', memory: '1Gi' }
  await t.client.resource(nodes).updateStatus({ ...made, status: { allocatable } })
})
afterAll(() => t.stop())

const sized = (cpu: string, memory = '64Mi') => ({ requests: { cpu, memory }, limits: { cpu: '2', memory: '512Mi' } })
const main = (rest: Partial<Container> = {}): Container => ({
  name: 'main',
  image: 'i',
  resources: sized('100m'),
  ...rest,
})

let count = 0
async function create(spec: Partial<PodSpec> = {}, metadata = {}): Promise<string> {
  const name = `p-${++count}`
  const own = t.client.resource(pods, 'default')
  await own.create({ metadata: { name, ...metadata }, spec: { nodeName: 'n', containers: [main()], ...spec } })
  return name
}

async function resize(name: string, spec: object, type = 'strategic-merge-patch') {
  const path = `/api/v1/namespaces/default/pods/${name}/resize`
  const headers = { 'content-type': `application/${type}+json` }
  const response = await t.fetch(path, { method: 'PATCH', headers, body: JSON.stringify({ spec }) })
  const body = (await response.json()) as Pod & { message?: string }
  return {
    status: response.status,
    body,
    message: (body.message ?? '').replace(/^.*?(?:invalid|forbidden): /, ''),
  }
}
const to = (resources: object, name = 'main') => ({ containers: [{ name, resources }] })

test('resources change, and nothing else with them', async () => {
  const name = await create()
  const spec = { ...to({ requests: { cpu: '200m' } }), activeDeadlineSeconds: 5 }
  const { status, body } = await resize(name, spec)
  expect(status).toBe(200)
  expect(body.metadata!.generation).toBe(2)
  expect(body.spec!.containers[0]!.resources).toEqual({ ...sized('200m') })
  expect(body.spec!.activeDeadlineSeconds).toBeUndefined()
  // Only here.
  const path = `/api/v1/namespaces/default/pods/${name}`
  const headers = { 'content-type': 'application/strategic-merge-patch+json' }
  const plain = await t.fetch(path, { method: 'PATCH', headers, body: JSON.stringify({ spec: to(sized('1')) }) })
  expect(plain.status).toBe(422)
})

test.each<[string, Partial<PodSpec>, object, string]>([
  ['another class of service', {}, to({ requests: { cpu: '2', memory: '512Mi' } }), 'Pod QOS Class may not change'],
  ['a limit removed', {}, to({ limits: { cpu: null } }), 'resource limits cannot be removed'],
  ['a request above its limit', {}, to({ requests: { cpu: '3' } }), 'must be less than or equal to cpu limit of 2'],
  [
    'other resources',
    {},
    to({ requests: { 'ephemeral-storage': '1Gi' } }),
    'only cpu and memory resources are mutable',
  ],
  ['another container', {}, to(sized('1'), 'new'), 'containers may not be added or removed on resize'],
  [
    'resources of the whole pod taken away',
    { resources: { requests: { cpu: '1' }, limits: { cpu: '2' } } },
    { resources: { requests: null, limits: null } },
    'pod-level resource requests cannot be removed',
  ],
  [
    'more than its node has',
    {},
    to({ requests: { cpu: '1', memory: '2Gi' }, limits: { memory: '2Gi' } }),
    'memory, requested: 2147483648, allocatable: 1073741824',
  ],
])('refused: %s', async (_, spec, change, why) => {
  const { status, message } = await resize(await create(spec), change)
  expect(message).toContain(why)
  expect([403, 422]).toContain(status)
})

test('a pod whose node says nothing of what its containers have is not resized', async () => {
  const name = await create()
  const own = t.client.resource(pods, 'default')
  const running = { name: 'main', image: 'i', imageID: '', ready: true, restartCount: 0, state: { running: {} } }
  await own.updateStatus({ ...(await own.get(name)), status: { phase: 'Running', containerStatuses: [running] } })
  const { message } = await resize(name, to({ requests: { cpu: '200m' } }))
  expect(message).toContain('Pod running on node without support for resize')
  const told = { ...running, resources: sized('100m') }
  await own.updateStatus({ ...(await own.get(name)), status: { phase: 'Running', containerStatuses: [told] } })
  expect((await resize(name, to({ requests: { cpu: '200m' } }))).status).toBe(200)
})

test('quotas and limit ranges count what a pod is to have', async () => {
  const name = await create()
  await t.client.resource(limitranges, 'default').create({
    metadata: { name: 'l' },
    spec: { limits: [{ type: 'Container', max: { memory: '600Mi' } }] },
  })
  const tooMuch = await resize(name, to({ requests: { memory: '700Mi' }, limits: { memory: '700Mi' } }))
  expect(tooMuch.message).toContain('maximum memory usage per Container is 600Mi, but limit is 700Mi')
  const hard = { 'requests.cpu': '10' }
  await t.client.resource(resourcequotas, 'default').create({ metadata: { name: 'q' }, spec: { hard } })
  const quotas = t.client.resource(resourcequotas, 'default')
  const used = { 'requests.cpu': '9500m' }
  await quotas.updateStatus({ ...(await quotas.get('q')), status: { hard, used } })
  expect((await resize(name, to({ requests: { cpu: '1' } }))).message).toContain('exceeded quota: q')
  expect((await resize(name, to({ requests: { cpu: '500m' } }))).status).toBe(200)
})

test('a pod is made with the requests of its containers together, and keeps them when a client knows of none', async () => {
  const name = await create({ resources: { limits: { cpu: '2' } } })
  const own = t.client.resource(pods, 'default')
  const { spec, ...pod } = await own.get(name)
  expect(spec!.resources).toEqual({ limits: { cpu: '2', memory: '512Mi' }, requests: { cpu: '100m', memory: '64Mi' } })
  expect((await own.update({ ...pod, spec: { ...spec!, resources: undefined } })).spec).toEqual(spec!)
})
