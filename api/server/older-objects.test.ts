import { afterAll, beforeAll, expect, test } from 'bun:test'
import { type OlderObject, readOlderObjects } from '../../test/fixtures/objects-0.1/objects.ts'
import { startTestServer, type TestServer } from '../../test/kubectl/test-server.ts'
import { Random } from '../../test/random/random.ts'
import { openAdminConnection, removeObject } from './test/admin-connection.ts'

/** How many objects, chosen by the seed; all of them with SKEIN_LONG_TEST. */
const count = process.env.SKEIN_LONG_TEST ? Number.POSITIVE_INFINITY : 100
const seed = Number(process.env.SEED ?? 1)

let t: TestServer
let line: ReturnType<typeof openAdminConnection>
let counter = 0

beforeAll(async () => {
  t = await startTestServer()
  line = openAdminConnection(t)
  await line.ask('POST', '/api/v1/namespaces', '{"metadata":{"name":"shop"}}')
})
afterAll(async () => {
  line.close()
  await t.stop()
})

/** As the older build left it. */
async function store({ stored }: OlderObject): Promise<void> {
  const { revision } = await t.store.commit({
    id: { origin: 'older', counter: ++counter },
    class: 'durable',
    author: { user: 'older', peer: 'p' },
    preconditions: [],
    changes: Object.entries(stored).map(([key, value]) => ({ key, value: Buffer.from(value) })),
  })
  await t.api.registry.cache.waitFor(revision)
}

/** What control loops and workers write. */
const statuses: Record<string, object> = {
  pods: { phase: 'Succeeded' },
  jobs: { active: 1 },
  deployments: { replicas: 0, observedGeneration: 1 },
  persistentvolumeclaims: { phase: 'Lost' },
  persistentvolumes: { phase: 'Available' },
}
const scaled = new Set(['deployments', 'replicasets', 'statefulsets', 'replicationcontrollers'])

/** What a person, a loop and a worker do with an object; gives what was refused. */
async function refusalsOf({ path }: OlderObject): Promise<string[]> {
  const resource = path.split('/').at(-2)!
  const refusals: string[] = []
  const expectTaken = async (method: string, at: string, change?: object | string) => {
    const type = method === 'PATCH' ? 'application/merge-patch+json' : undefined
    const text = typeof change === 'object' ? JSON.stringify(change) : change
    const { status, body } = await line.ask(method, at, text, type)
    if (status !== 200) refusals.push(`${method} ${at}: ${body}`)
    return body
  }
  await expectTaken('PUT', path, await expectTaken('GET', path))
  await expectTaken('PATCH', path, { metadata: { labels: { more: 'yes' } } })
  if (scaled.has(resource)) await expectTaken('PATCH', `${path}/scale`, { spec: { replicas: 3 } })
  if (statuses[resource]) await expectTaken('PATCH', `${path}/status`, { status: statuses[resource] })
  return [...refusals, ...(await removeObject(line.ask, path))]
}

test('objects that an earlier release took, and kube-apiserver refuses, are read, written, scaled and deleted', async () => {
  for (const older of new Random(seed).sample(await readOlderObjects(), count)) {
    await store(older)
    const refused = await refusalsOf(older)
    expect({ path: older.path, wrong: older.refusal, refused }).toMatchObject({ refused: [] })
  }
}, 600_000)
