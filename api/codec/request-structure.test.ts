import { afterAll, beforeAll, expect, test } from 'bun:test'
import { benchToken } from '../../test/api-bench/bench-pod.ts'
import { startLoneServer } from '../../test/api-bench/lone-server.ts'

// Large structures are decided on in time that grows with their length. Else each of these rows would take minutes to
// hours; so the server is a process of its own, so that this test can end when the server does not answer.

let server: Awaited<ReturnType<typeof startLoneServer>>

beforeAll(async () => {
  server = await startLoneServer()
}, 120_000)

afterAll(() => server.stop(), 120_000)

async function ask(method: string, path: string, type: string, body: unknown): Promise<number> {
  const response = await fetch(`https://127.0.0.1:${server.port}/api/v1/namespaces/default/${path}`, {
    method,
    headers: { authorization: `Bearer ${benchToken}`, 'content-type': type },
    body: JSON.stringify(body),
    tls: { ca: server.ca },
  })
  await response.arrayBuffer()
  return response.status
}

const many = <T>(count: number, make: (index: number) => T) => Array.from({ length: count }, (_, index) => make(index))
const metadata = { generateName: 'a-' }

const owner = (index: number) => ({ apiVersion: 'v1', kind: 'A', name: `a${index}`, uid: `${index}`, controller: true })
const manager = (name: string, fields: object) => ({
  manager: name,
  operation: 'Update',
  apiVersion: 'v1',
  time: '2020-01-01T00:00:00Z',
  fieldsType: 'FieldsV1',
  fieldsV1: { 'f:data': fields },
})
const managers = [
  manager('a', Object.fromEntries(many(100_000, (index) => [`f:${index}`, {}]))),
  ...many(11_000, (index) => manager(`b${index}`, { 'f:a': {} })),
]
const ephemeralContainers = many(60_000, () => ({ targetContainerName: 'a' }))

const created: [string, string, object, number][] = [
  ['owners that all control', 'configmaps', { metadata: { ...metadata, ownerReferences: many(30_000, owner) } }, 422],
  ['fields of many managers', 'configmaps', { metadata: { ...metadata, managedFields: managers } }, 201],
  [
    'ephemeral containers beside many others',
    'pods',
    { metadata, spec: { containers: many(150_000, () => ({})), ephemeralContainers } },
    422,
  ],
]
test.each(created)(
  'created: %s',
  async (_, kind, object, status) => {
    expect(await ask('POST', kind, 'application/json', object)).toBe(status)
  },
  120_000,
)

test('a strategic merge patch that names one long element many times', async () => {
  const env = many(20_000, (index) => ({ name: `a${index}` }))
  const pod = { metadata: { name: 'long' }, spec: { containers: [{ name: 'a', image: 'b', env }] } }
  expect(await ask('POST', 'pods', 'application/json', pod)).toBe(201)
  const patch = { spec: { containers: many(500, (index) => ({ name: 'a', env: [{ name: `b${index}` }] })) } }
  expect(await ask('PATCH', 'pods/long', 'application/strategic-merge-patch+json', patch)).toBe(400)
}, 120_000)
