import { afterAll, beforeAll, expect, setSystemTime, test } from 'bun:test'
import { StoreError } from '../../mesh/store/store.ts'
import { startTestServer, type TestServer } from '../../test/kubectl/test-server.ts'
import { configmaps, events, nodes, pods } from '../schema/generated/resources.ts'

let t: TestServer

beforeAll(async () => {
  t = await startTestServer()
  const spec = { containers: [{ name: 'c', image: 'i' }] }
  await t.client.resource(pods, 'default').create({ metadata: { name: 'p' }, spec })
  await t.client.resource(nodes).create({ metadata: { name: 'n1' } })
})
afterAll(() => t.stop())

// biome-ignore lint/suspicious/noExplicitAny: answers are looked into freely here.
type Any = any

const protobuf = 'application/vnd.kubernetes.protobuf'
const sendAs =
  (method: string) =>
  (path: string, body: string | Uint8Array, type = 'application/json', accept = 'application/json') =>
    t.fetch(path, { method, headers: { 'content-type': type, accept }, body: body as string })
const [post, put, patch] = ['POST', 'PUT', 'PATCH'].map(sendAs) as [
  ReturnType<typeof sendAs>,
  ReturnType<typeof sendAs>,
  ReturnType<typeof sendAs>,
]

async function firstEvents(response: Response, count: number, between?: () => Promise<unknown>): Promise<Any[]> {
  const reader = response.body!.getReader()
  const seen: Any[] = []
  for (let text = ''; seen.length < count;) {
    const { done, value } = await reader.read()
    if (done) break
    const lines = (text + Buffer.from(value)).split('\n')
    text = lines.pop()!
    seen.push(...lines.map((line) => JSON.parse(line)))
    await between?.()
  }
  await reader.cancel()
  return seen
}

test('numbers of 64 bits keep every digit, in each encoding and by each patch', async () => {
  const revisions = '/apis/apps/v1/namespaces/default/controllerrevisions'
  const one = `${revisions}/long`
  const long = '3546343826724305832'
  const json = `{"apiVersion":"apps/v1","kind":"ControllerRevision","metadata":{"name":"long"},"data":{"n":-${long}},"revision":${long}}`
  const revisionIn = async (response: Response) => {
    const text = await response.text()
    expect([response.status < 300, text]).toEqual([true, expect.stringContaining(`"n":-${long}`)])
    return /"revision":(\d+)/.exec(text)?.[1]
  }
  expect(await revisionIn(await post(revisions, json))).toBe(long)
  expect(await revisionIn(await t.fetch(one))).toBe(long)
  const yaml = await (await t.fetch(one, { headers: { accept: 'application/yaml' } })).text()
  expect(yaml).toContain(`\nrevision: ${long}`)
  expect(await revisionIn(await put(one, yaml.replace(/(?<=\nrevision: \d+)2\n/, '3\n'), 'application/yaml'))).toBe(
    '3546343826724305833',
  )
  const bytes = await (await t.fetch(one, { headers: { accept: protobuf } })).bytes()
  expect(await revisionIn(await put(one, bytes, protobuf))).toBe('3546343826724305833')
  for (const [type, body] of [
    ['merge-patch+json', '{"revision":3546343826724305834}'],
    ['strategic-merge-patch+json', '{"revision":3546343826724305835}'],
    ['json-patch+json', '[{"op":"replace","path":"/revision","value":3546343826724305836}]'],
  ] as const) {
    expect(await revisionIn(await patch(one, body, `application/${type}`))).toBe(/354\d+/.exec(body)![0])
  }
  const applied = `apiVersion: apps/v1\nkind: ControllerRevision\nmetadata: {name: long}\nrevision: 3546343826724305837\n`
  const apply = await patch(`${one}?fieldManager=a&force=true`, applied, 'application/apply-patch+yaml')
  expect(await revisionIn(apply)).toBe('3546343826724305837')
  // For ever, as people write it. Go's clients cannot read a pod whose number was rounded up.
  const spec = { containers: [{ name: 'c', image: 'i' }], terminationGracePeriodSeconds: 0 }
  const pod = JSON.stringify({ metadata: { name: 'for-ever' }, spec }).replace(':0}', `:${2n ** 63n - 1n}}`)
  const made = await (await post('/api/v1/namespaces/default/pods', pod)).text()
  expect(made).toContain('"terminationGracePeriodSeconds":9223372036854775807')
  expect((await t.kubectl('get', 'pod', 'for-ever', '-o', 'name')).stdout).toBe('pod/for-ever\n')
  await patch(
    '/api/v1/namespaces/default/pods/for-ever',
    '{"metadata":{"finalizers":["a/b"]}}',
    'application/merge-patch+json',
  )
  const ending = await t.fetch('/api/v1/namespaces/default/pods/for-ever', { method: 'DELETE' })
  expect(await ending.text()).toContain('"deletionTimestamp":')
  for (const query of ['limit=9223372036854775807', 'timeoutSeconds=9223372036854775807']) {
    expect((await t.fetch(`/api/v1/namespaces/default/pods?${query}`)).status).toBe(200)
  }
  expect((await t.fetch('/api/v1/namespaces/default/pods?limit=9223372036854775808')).status).toBe(400)
})

test('null among the values of a map can be told in protobuf', async () => {
  const budgets = '/apis/policy/v1/namespaces/default/poddisruptionbudgets'
  await post(budgets, '{"metadata":{"name":"b"},"spec":{"minAvailable":1,"selector":{}}}')
  const status = '{"status":{"disruptedPods":{"a":null,"b":"2026-01-02T03:04:05Z"},"observedGeneration":1}}'
  const { metadata } = (await (await t.fetch(`${budgets}/b`)).json()) as Any
  const object = { ...JSON.parse(status), metadata, spec: { minAvailable: 1, selector: {} } }
  expect((await put(`${budgets}/b/status`, JSON.stringify(object))).status).toBe(200)
  const response = await t.fetch(`${budgets}/b`, { headers: { accept: protobuf } })
  expect(response.status).toBe(200)
  const again = await put(`${budgets}/b/status`, await response.bytes(), protobuf)
  expect(((await again.json()) as Any).status.disruptedPods).toEqual({ a: null, b: '2026-01-02T03:04:05Z' })
})

test('a row of a watched Table is as old as its object is then', async () => {
  const accept = 'application/json;as=Table;v=v1;g=meta.k8s.io'
  const path = '/api/v1/namespaces/default/pods?watch=1&fieldSelector=metadata.name%3Dp&allowWatchBookmarks=true'
  const response = await t.fetch(`${path}&sendInitialEvents=true&resourceVersionMatch=NotOlderThan`, {
    headers: { accept },
  })
  try {
    const later = async () => {
      setSystemTime(Date.now() + 3 * 3600_000)
      await t.client.resource(pods, 'default').patch('p', { metadata: { labels: { a: 'b' } } }, { type: 'merge' })
    }
    const [added, bookmark, changed] = await firstEvents(response, 3, later)
    expect(added.object.rows[0].cells[4]).toMatch(/^\d+s$/)
    // client-go's lists by watch end with it.
    expect(bookmark).toMatchObject({ type: 'BOOKMARK', object: { kind: 'Table' } })
    expect(bookmark.object.rows[0].object.metadata.annotations).toEqual({ 'k8s.io/initial-events-end': 'true' })
    expect(changed).toMatchObject({ type: 'MODIFIED', object: { columnDefinitions: null } })
    expect(changed.object.rows[0].cells[4]).toMatch(/^\d+h$|^\d+h\d+m$|^180m$/)
  } finally {
    setSystemTime()
  }
})

test('a watch may last for years', async () => {
  const response = await t.fetch('/api/v1/namespaces/default/configmaps?watch=1&timeoutSeconds=315360000')
  await t.client.resource(configmaps, 'default').create({ metadata: { name: 'in-a-long-watch' } })
  expect((await firstEvents(response, 1))[0].object.metadata.name).toBe('in-a-long-watch')
})

test('without a majority people read what the node knows, and are told; writes are refused with a sentence', async () => {
  const { store } = t
  const { barrier, commit } = store
  const refuse = () => Promise.reject(new StoreError('NoQuorum', 'nobody answers'))
  store.barrier = refuse
  store.commit = refuse
  try {
    const read = await t.kubectl('get', 'pod', 'p', '-o', 'name')
    expect(read).toMatchObject({ code: 0, stdout: 'pod/p\n' })
    expect(read.stderr).toMatch(/^Warning: no quorum is reachable: this response shows the node's data from \S+ ago\n$/)
    const logs = await t.kubectl('logs', 'p')
    expect(logs).toMatchObject({ code: 0, stderr: expect.stringContaining('Warning: no quorum') })
    const write = await t.kubectl('create', 'configmap', 'none')
    expect(write).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('no quorum is reachable'),
    })
    // Who acts on what it reads gets the newest or nothing.
    await expect(t.client.resource(pods, 'default').get('p')).rejects.toThrow('no quorum')
  } finally {
    Object.assign(store, { barrier, commit })
  }
  // With the majority the newest is back at once.
  expect(await t.kubectl('get', 'pod', 'p', '-o', 'name')).toMatchObject({ code: 0, stderr: '' })
}, 60_000)

test('what is no stored object comes as no Table', async () => {
  const review = '{"spec":{"nonResourceAttributes":{"path":"/","verb":"get"}}}'
  const path = '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews'
  const asTable = 'application/json;as=Table;v=v1;g=meta.k8s.io'
  expect((await post(path, review, undefined, asTable)).status).toBe(406)
  expect((await post(path, review, undefined, `${asTable},application/json`)).status).toBe(201)
})

test('strict validation names unknown and duplicate fields as they stand in the text', async () => {
  const spec = '"unknownField":"foo","replicas":2,"replicas":3,"selector":{"matchLabels":{"a":"b"}}'
  const template = '"template":{"metadata":{"labels":{"a":"b"}},"spec":{"containers":[{"name":"c","image":"i"}]}}'
  const deployment = `{"metadata":{"name":"d"},"spec":{${spec},${template}}}`
  const answer = await post('/apis/apps/v1/namespaces/default/deployments?fieldValidation=Strict', deployment)
  expect(((await answer.json()) as Any).message).toContain(
    'strict decoding error: unknown field "spec.unknownField", duplicate field "spec.replicas"',
  )
})

test('an eviction may say that it is of policy/v1beta1', async () => {
  const eviction = (apiVersion: string) => JSON.stringify({ apiVersion, kind: 'Eviction', metadata: { name: 'p' } })
  const evict = (apiVersion: string) =>
    post('/api/v1/namespaces/default/pods/p/eviction?dryRun=All', eviction(apiVersion))
  expect((await evict('policy/v1beta1')).status).toBe(201)
  expect((await evict('policy/v2')).status).toBe(400)
})

test('/openapi/v2 is JSON unless protobuf is asked for, and whole', async () => {
  for (const accept of ['application/json', '*/*', 'application/json, */*']) {
    const response = await t.fetch('/openapi/v2', { headers: { accept } })
    expect(response.headers.get('content-type')).toBe('application/json')
    const document = (await response.json()) as Any
    const pod = document.definitions['io.k8s.api.core.v1.Pod']
    expect(pod.properties.spec).toMatchObject({ $ref: '#/definitions/io.k8s.api.core.v1.PodSpec' })
    expect(pod['x-kubernetes-group-version-kind']).toEqual([{ group: '', kind: 'Pod', version: 'v1' }])
    for (const [, name] of JSON.stringify(document).matchAll(/"\$ref":"#\/definitions\/([^"]+)"/g)) {
      expect([name, name! in document.definitions]).toEqual([name, true])
    }
    expect(JSON.stringify(document)).not.toContain('#/components')
  }
  const types = 'application/com.github.proto-openapi.spec.v2@v1.0+protobuf'
  const binary = await t.fetch('/openapi/v2', { headers: { accept: types } })
  expect(binary.headers.get('content-type')).toContain('protobuf')
  const explained = await t.kubectl('explain', 'pod.spec.nodeName', '--output=plaintext-openapiv2')
  expect(explained.stdout).toContain('NodeName indicates in which node this pod is scheduled')
  // Of a list kubectl checks the fields itself, by this document.
  const spec = { containers: [{ name: 'c', image: 'i', resources: { limits: { cpu: 1 } } }], nonsense: 1 }
  const list = { apiVersion: 'v1', kind: 'List', items: [{ apiVersion: 'v1', kind: 'Pod', metadata: {}, spec }] }
  const input = (value: object) => ({ input: JSON.stringify(value) })
  const args = ['apply', '--dry-run=server', '-f', '-']
  list.items[0]!.metadata = { name: 'listed' }
  expect((await t.kubectlWith(input(list), ...args)).stderr).toContain('unknown field "nonsense"')
  const { nonsense: _, ...known } = spec
  list.items[0]!.spec = known as typeof spec
  expect(await t.kubectlWith(input(list), ...args)).toMatchObject({ code: 0, stderr: '' })
}, 60_000)

test('pretty=true is for people', async () => {
  const text = async (query: string) => await (await t.fetch(`/api/v1/nodes/n1${query}`)).text()
  expect(await text('?pretty=true')).toStartWith('{\n  "kind": "Node",\n')
  expect(JSON.parse(await text('?pretty=true'))).toEqual(JSON.parse(await text('?pretty=false')))
})

test('field selectors take an absent field for its zero value', async () => {
  const names = async (path: string) => {
    const { items } = (await (await t.fetch(path)).json()) as Any
    return items.map(({ metadata }: Any) => metadata.name)
  }
  expect(await names('/api/v1/nodes?fieldSelector=spec.unschedulable%3Dfalse')).toEqual(['n1'])
  const event = { metadata: { name: 'e' }, involvedObject: { kind: 'Pod', name: 'p', namespace: 'default' } }
  await t.client.resource(events, 'default').create({ ...event, reportingComponent: 'c', source: { component: 'c' } })
  const ofEvents = '/apis/events.k8s.io/v1/namespaces/default/events?fieldSelector='
  expect(await names(`${ofEvents}regarding.name%3Dp,reportingController%3Dc`)).toEqual(['e'])
})

test('an update at the version 0 is one at no version', async () => {
  const node = { metadata: { name: 'n1', resourceVersion: '0', annotations: { a: 'b' } } }
  expect((await put('/api/v1/nodes/n1', JSON.stringify(node))).status).toBe(200)
})

test('a pod of a namespace that is not there is told so, not that its account is missing', async () => {
  const own = await startTestServer({ serviceAccountAdmission: true })
  const pod = { metadata: { name: 'p' }, spec: { containers: [{ name: 'c', image: 'i' }] } }
  await expect(own.client.resource(pods, 'typo').create(pod)).rejects.toThrow('namespaces "typo" not found')
  await own.stop()
})
