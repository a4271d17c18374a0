import { afterAll, afterEach, beforeAll, expect, test } from 'bun:test'
import { parseExactJson } from '../../object/long-number.ts'
import { configmaps, leases } from '../../schema/generated/resources.ts'
import {
  allow,
  deny,
  type HookedServer,
  onConfigMaps,
  patch,
  type Review,
  startHookedServer,
} from './test/hooked-server.ts'

let server: HookedServer

beforeAll(async () => {
  server = await startHookedServer()
})
afterEach(() => server.clear())
afterAll(() => server.stop())

const maps = '/api/v1/namespaces/default/configmaps'
const reviews = () => server.hook.requests.map(({ body }) => (body as Review).request)
const hook = (path = '/hook', name?: string) => server.hook.byService(path, name)
const create = (name: string, more: object = {}) => server.send('POST', maps, { metadata: { name, ...more } })

test('a validating webhook hears of each operation what upstream tells, and its refusal is the answer', async () => {
  await server.configure('Validating', 'all', [{ clientConfig: hook('/v'), rules: onConfigMaps('*') }])
  server.answers((review) => allow(review, { warnings: ['mind the gap'] }))
  const made = await server.send('POST', `${maps}?fieldManager=me`, { metadata: { name: 'a' }, data: { n: '1' } })
  expect(made).toMatchObject({ status: 201, warnings: ['299 - "mind the gap"'] })
  await server.send('PUT', `${maps}/a`, { ...made.body, data: { n: '2' } })
  server.answers((review) => deny(review, { message: 'never!', reason: 'Forbidden', code: 403 }))
  const kept = await server.send('DELETE', `${maps}/a`, { propagationPolicy: 'Background' })
  expect(kept.status).toBe(403)
  expect(kept.body).toMatchObject({
    reason: 'Forbidden',
    message: 'admission webhook "hook.example.com" denied the request: never!',
  })
  const [created, updated, deleted] = reviews()
  const kind = { group: '', version: 'v1', kind: 'ConfigMap' }
  const resource = { group: '', version: 'v1', resource: 'configmaps' }
  expect(created).toMatchObject({
    kind,
    resource,
    requestKind: kind,
    requestResource: resource,
    name: 'a',
    namespace: 'default',
    operation: 'CREATE',
    dryRun: false,
    oldObject: null,
    object: { kind: 'ConfigMap', data: { n: '1' } },
    userInfo: { username: 'admin', groups: ['system:masters', 'system:authenticated'] },
    options: { kind: 'CreateOptions', apiVersion: 'meta.k8s.io/v1', fieldManager: 'me' },
  })
  expect(created!.object!.metadata!.uid).toBeUndefined()
  expect(updated).toMatchObject({ operation: 'UPDATE', object: { data: { n: '2' } }, oldObject: { data: { n: '1' } } })
  expect(deleted).toMatchObject({ operation: 'DELETE', object: null, oldObject: { data: { n: '2' } } })
  expect(deleted!.options).toMatchObject({ propagationPolicy: 'Background' })
})

const refusals: [string, object | undefined, object][] = [
  [
    'says nothing',
    undefined,
    { code: 400, message: 'admission webhook "hook.example.com" denied the request without explanation' },
  ],
  [
    'gives a reason',
    { reason: 'NotToday' },
    { code: 400, reason: 'NotToday', message: 'admission webhook "hook.example.com" denied the request: NotToday' },
  ],
  ['says success', { code: 200, status: 'Success', message: 'x' }, { code: 400, status: 'Failure' }],
  ['has a code of its own', { code: 418, message: 'tea' }, { code: 418 }],
]

test.each(refusals)('a refusal that %s is told as upstream tells it', async (_, status, told) => {
  await server.configure('Validating', 'all', [{ clientConfig: hook(), rules: onConfigMaps('CREATE') }])
  server.answers((review) => deny(review, status))
  expect((await create('refused')).body).toMatchObject(told)
})

test('mutating webhooks go by name, each on what the last made, before defaults and checks', async () => {
  const rules = onConfigMaps('CREATE')
  await server.configure('Mutating', 'b', [{ clientConfig: hook('/b'), rules }])
  await server.configure('Mutating', 'a', [{ clientConfig: hook('/a'), rules }])
  server.answers((review, path) => {
    const { data = {} } = review.request.object as { data?: Record<string, string> }
    return patch(review, [
      { op: 'add', path: '/data', value: { ...data, [path.slice(1)]: String(Object.keys(data).length) } },
      { op: 'add', path: '/metadata/uid', value: 'forged' },
    ])
  })
  const { body, status } = await create('mutated')
  expect(status).toBe(201)
  expect(body.data).toEqual({ a: '0', b: '1' })
  expect(body.metadata.uid).not.toBe('forged')
  server.answers((review) => patch(review, [{ op: 'add', path: '/data', value: { 'not a key': '' } }]))
  expect((await create('invalid')).body).toMatchObject({ code: 422, reason: 'Invalid' })
})

test('a webhook that asks for it is asked again when a later one changes the object, and once', async () => {
  const rules = onConfigMaps('CREATE')
  await server.configure('Mutating', 'all', [
    { name: 'first.example.com', clientConfig: hook('/first'), rules, reinvocationPolicy: 'IfNeeded' },
    { name: 'second.example.com', clientConfig: hook('/second'), rules },
  ])
  server.answers((review, path) =>
    patch(review, [{ op: 'add', path: '/data', value: { [path.slice(1)]: crypto.randomUUID() } }]),
  )
  await create('again')
  expect(server.hook.requests.map(({ path }) => path)).toEqual(['/first', '/second', '/first'])
})

test('a number of 64 bits that a webhook sets keeps every digit', async () => {
  const rules = [
    { operations: ['CREATE'], apiGroups: ['apps'], apiVersions: ['v1'], resources: ['controllerrevisions'] },
  ]
  await server.configure('Mutating', 'all', [{ clientConfig: hook(), rules }])
  const operation = parseExactJson('{"op": "replace", "path": "/revision", "value": 3546343826724305833}') as object
  server.answers((review) => patch(review, [operation]))
  const body = JSON.stringify({ metadata: { name: 'long' }, data: {}, revision: 1 })
  const path = '/apis/apps/v1/namespaces/default/controllerrevisions'
  const made = await server.test.fetch(path, { method: 'POST', body, headers: { 'content-type': 'application/json' } })
  expect(await made.text()).toContain('"revision":3546343826724305833')
})

test('a pod is completed after webhooks have changed it', async () => {
  const rules = [{ operations: ['CREATE'], apiGroups: [''], apiVersions: ['v1'], resources: ['pods'] }]
  await server.configure('Mutating', 'all', [{ clientConfig: hook(), rules }])
  const limits = { cpu: '1', memory: '1Gi' }
  server.answers((review) =>
    patch(review, [{ op: 'add', path: '/spec/initContainers', value: [{ name: 'side', image: 'busybox:1' }] }]),
  )
  const containers = [{ name: 'main', image: 'i', resources: { limits } }]
  const pod = { metadata: { name: 'side' }, spec: { containers } }
  const { body } = await server.send('POST', '/api/v1/namespaces/default/pods', pod)
  expect(body.spec.initContainers[0]).toMatchObject({ name: 'side', imagePullPolicy: 'IfNotPresent' })
  // With the side container that has no limits.
  expect(body.status.qosClass).toBe('Burstable')
})

test('selectors, scope and other versions decide who is asked, and in which version', async () => {
  const namespaceSelector = { matchLabels: { hooked: 'yes' } }
  const objectSelector = { matchExpressions: [{ key: 'skip', operator: 'DoesNotExist' }] }
  const autoscalers = (version: string) => [
    { operations: ['*'], apiGroups: ['autoscaling'], apiVersions: [version], resources: ['*'], scope: 'Namespaced' },
  ]
  await server.configure('Validating', 'all', [
    { clientConfig: hook('/maps'), rules: onConfigMaps('*'), namespaceSelector, objectSelector },
    { name: 'v1.example.com', clientConfig: hook('/v1'), rules: autoscalers('v1') },
    { name: 'exact.example.com', clientConfig: hook('/exact'), rules: autoscalers('v1'), matchPolicy: 'Exact' },
  ])
  server.answers((review) => allow(review))
  await create('elsewhere')
  expect(reviews()).toEqual([])
  await server.send('POST', '/api/v1/namespaces', { metadata: { name: 'hooked', labels: { hooked: 'yes' } } })
  const inHooked = '/api/v1/namespaces/hooked/configmaps'
  await server.send('POST', inHooked, { metadata: { name: 'skipped', labels: { skip: '1' } } })
  await server.send('POST', inHooked, { metadata: { name: 'seen' } })
  expect(reviews().map(({ name }) => name)).toEqual(['seen'])
  server.hook.requests.length = 0
  const metrics = [
    { type: 'Resource', resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 7 } } },
  ]
  const spec = { maxReplicas: 3, scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'd' }, metrics }
  const path = '/apis/autoscaling/v2/namespaces/hooked/horizontalpodautoscalers'
  expect((await server.send('POST', path, { metadata: { name: 'h' }, spec })).status).toBe(201)
  expect(server.hook.requests.map((request) => request.path)).toEqual(['/v1'])
  expect(reviews()[0]).toMatchObject({
    kind: { version: 'v1' },
    requestKind: { version: 'v2' },
    object: { apiVersion: 'autoscaling/v1', spec: { targetCPUUtilizationPercentage: 7 } },
  })
})

const faults: [string, (review: Review) => unknown, string][] = [
  [
    'is for another request',
    (review) => allow(review, { uid: 'x' }),
    'received invalid webhook response: expected response.uid=',
  ],
  ['is garbage', () => 'garbage', 'received invalid webhook response: webhook response was absent'],
  ['patches though it may not', (review) => patch(review, []), 'validating webhook may not return response.patch'],
  ['never comes', () => new Promise(() => {}), '/hook?timeout=1s": context deadline exceeded'],
]

test.each(faults)(
  'an answer that %s refuses the request or is left out, as failurePolicy says',
  async (_, respond, why) => {
    const webhook = { clientConfig: hook(), rules: onConfigMaps('CREATE'), timeoutSeconds: 1 }
    await server.configure('Validating', 'fail', [webhook])
    server.answers(respond)
    const refused = await create('failed')
    expect(refused.body).toMatchObject({ code: 500, reason: 'InternalError' })
    expect(refused.body.message).toStartWith('Internal error occurred: failed calling webhook "hook.example.com": ')
    expect(refused.body.message).toContain(why)
    expect(refused.warnings.join()).toContain('ValidatingWebhookConfiguration \\"fail\\" refuses this')
    await server.clear()
    await server.configure('Validating', 'ignore', [{ ...webhook, failurePolicy: 'Ignore' }])
    server.answers(respond)
    expect((await create('failed')).status).toBe(201)
    await server.send('DELETE', `${maps}/failed`)
  },
)

test('one that is down locks out neither who takes it away nor the signs of life', async () => {
  const everything = [{ operations: ['*'], apiGroups: ['*'], apiVersions: ['*'], resources: ['*/*'] }]
  const webhook = { clientConfig: hook('/', 'gone'), rules: everything, timeoutSeconds: 1 }
  await server.configure('Mutating', 'down', [webhook])
  await server.configure('Validating', 'down', [webhook])
  const refused = await create('down')
  expect(refused.body.message).toContain('services "gone" not found')
  const { client } = server.test
  const lease = await client.resource(leases, 'default').create({ metadata: { name: 'n' } })
  await client.resource(leases, 'default').update(lease)
  await client.resource(configmaps, 'default').create({ metadata: { name: 'kube-root-ca.crt' } })
  const path = '/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations/down'
  expect((await server.send('DELETE', path)).status).toBe(200)
  expect((await server.send('DELETE', path.replace('mutating', 'validating'))).status).toBe(200)
  expect((await create('down')).status).toBe(201)
})

test('a dry run is told as one', async () => {
  const rules = onConfigMaps('CREATE')
  await server.configure('Validating', 'none', [{ clientConfig: hook(), rules, sideEffects: 'NoneOnDryRun' }])
  server.answers((review) => allow(review))
  expect((await server.send('POST', `${maps}?dryRun=All`, { metadata: { name: 'dry' } })).status).toBe(201)
  expect(reviews()[0]).toMatchObject({ dryRun: true, options: { dryRun: ['All'] } })
})

test('the first version of reviews is spoken where only that is understood', async () => {
  const webhook = { clientConfig: hook(), rules: onConfigMaps('CREATE'), admissionReviewVersions: ['v2', 'v1beta1'] }
  await server.configure('Validating', 'old', [webhook])
  server.answers(() => ({ response: { allowed: false, status: { message: 'old' } } }))
  expect((await create('old')).body.message).toEndWith('denied the request: old')
  expect(server.hook.requests[0]!.body).toMatchObject({ apiVersion: 'admission.k8s.io/v1beta1' })
})

test('subresources are asked about as what they are', async () => {
  const rules = [{ operations: ['*'], apiGroups: ['*'], apiVersions: ['*'], resources: ['*/*'] }]
  const labels = { app: 'x' }
  const template = { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'i' }] } }
  const apps = '/apis/apps/v1/namespaces/default/deployments'
  await server.send('POST', apps, { metadata: { name: 'd' }, spec: { selector: { matchLabels: labels }, template } })
  await server.configure('Mutating', 'all', [{ clientConfig: hook(), rules }])
  server.answers((review) => patch(review, [{ op: 'replace', path: '/spec/replicas', value: 4 }]))
  const scaled = await server.send(
    'PATCH',
    `${apps}/d/scale`,
    { spec: { replicas: 2 } },
    'application/merge-patch+json',
  )
  expect(scaled.body.spec.replicas).toBe(4)
  expect(reviews()[0]).toMatchObject({
    kind: { group: 'autoscaling', version: 'v1', kind: 'Scale' },
    subResource: 'scale',
    operation: 'UPDATE',
    object: { kind: 'Scale', spec: { replicas: 2 } },
    oldObject: { kind: 'Scale', spec: { replicas: 1 } },
  })
  server.hook.requests.length = 0
  server.answers((review) => deny(review, { message: 'no entry' }))
  const pod = '/api/v1/namespaces/default/pods/hook'
  const exec = await server.send('POST', `${pod}/exec?command=ls&command=-l&stdout=true&container=main`)
  expect(exec.body.message).toEndWith('denied the request: no entry')
  expect((await server.send('GET', `${pod}/proxy/a/b`)).body.message).toEndWith('no entry')
  const eviction = { metadata: { name: 'hook' } }
  expect((await server.send('POST', `${pod}/eviction`, eviction)).body.message).toEndWith('no entry')
  expect(reviews()).toMatchObject([
    {
      operation: 'CONNECT',
      subResource: 'exec',
      name: 'hook',
      kind: { kind: 'PodExecOptions' },
      object: { kind: 'PodExecOptions', command: ['ls', '-l'], stdout: true, container: 'main' },
    },
    { operation: 'CONNECT', subResource: 'proxy', object: { kind: 'PodProxyOptions', path: '/a/b' } },
    { operation: 'CREATE', subResource: 'eviction', kind: { group: 'policy', kind: 'Eviction' } },
  ])
})

test('conditions decide who is asked, and one that fails refuses', async () => {
  const conditions = (...expressions: string[]) => ({
    clientConfig: hook(),
    rules: onConfigMaps('CREATE'),
    matchConditions: expressions.map((expression, index) => ({ name: `c${index}`, expression })),
  })
  const sees = ["object.metadata.name != 'spared'", "request.userInfo.username == 'admin'"]
  await server.configure('Validating', 'some', [
    conditions(...sees, "authorizer.group('').resource('pods').check('list').allowed()"),
  ])
  server.answers((review) => deny(review, { message: 'seen' }))
  expect((await create('spared')).status).toBe(201)
  expect((await create('other')).body.message).toEndWith('denied the request: seen')
  await server.clear()
  await server.configure('Mutating', 'broken', [conditions('object.data.missing == "x"')])
  const { body } = await create('broken')
  expect(body).toMatchObject({ code: 403, reason: 'Forbidden' })
  expect(body.message).toContain('no such key')
  expect(server.hook.requests).toEqual([])
})

test.each(['None', 'Webhook'])(
  'a custom resource is shown in the version that a rule names, and pruned (conversion %s)',
  async (strategy) => {
    const schema = {
      openAPIV3Schema: { type: 'object', properties: { size: { type: 'integer' }, mark: { type: 'string' } } },
    }
    const isByWebhook = strategy === 'Webhook'
    const group = isByWebhook ? 'converted.example.com' : 'example.com'
    const versions = ['v1', 'v2'].map((name) => ({ name, served: true, storage: name === 'v1', schema }))
    const names = { plural: 'widgets', singular: 'widget', kind: 'Widget', listKind: 'WidgetList' }
    const webhook = { clientConfig: hook('/convert'), conversionReviewVersions: ['v1'] }
    const conversion = isByWebhook ? { conversion: { strategy, webhook } } : {}
    const spec = { group, scope: 'Namespaced', names, versions, ...conversion }
    const definitions = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'
    expect((await server.send('POST', definitions, { metadata: { name: `widgets.${group}` }, spec })).status).toBe(201)
    // As the leader says it.
    const condition = { type: 'Established', status: 'True' }
    const established = { status: { acceptedNames: names, conditions: [condition], storedVersions: ['v1'] } }
    const merge = 'application/merge-patch+json'
    await server.send('PATCH', `${definitions}/widgets.${group}/status`, established, merge)
    const path = `/apis/${group}/v2/namespaces/default/widgets`
    const rules = [{ operations: ['*'], apiGroups: [group], apiVersions: ['v1'], resources: ['widgets'] }]
    await server.configure('Mutating', 'widgets', [{ clientConfig: hook(), rules }])
    const add = (field: string, value: unknown) => ({ op: 'add', path: `/${field}`, value })
    server.answers((review, at) =>
      at === '/convert' ? converted(review) : patch(review, [add('mark', 'seen'), add('unknown', 'x')]),
    )
    const widget = { apiVersion: `${group}/v2`, kind: 'Widget', metadata: { name: 'w' }, size: 1 }
    const { status, body } = await server.send('POST', path, widget)
    expect({ status, body }).toMatchObject({ status: 201, body: { apiVersion: `${group}/v2`, size: 1, mark: 'seen' } })
    expect(body.unknown).toBeUndefined()
    const asked = server.hook.requests.find((request) => request.path === '/hook')!.body as Review
    expect(asked.request).toMatchObject({ object: { apiVersion: `${group}/v1` }, requestKind: { version: 'v2' } })

    // What a deleted definition takes along is ended by the leader's loop, whatever has become of its webhooks.
    server.answers((review, at) => (at === '/convert' ? converted(review) : deny(review)))
    const ref = { group, version: 'v1', resource: 'widgets', kind: 'Widget', namespaced: true }
    const widgets = server.test.client.resource(ref, 'default')
    await expect(widgets.delete('w')).rejects.toThrow('denied the request')
    await server.send('DELETE', `${definitions}/widgets.${group}`)
    await widgets.delete('w')
  },
)

function converted({ apiVersion, request }: Review): object {
  const { uid, objects, desiredAPIVersion } = request as unknown as Record<'uid' | 'desiredAPIVersion', string> & {
    objects: object[]
  }
  const convertedObjects = objects.map((object) => ({ ...object, apiVersion: desiredAPIVersion }))
  return { apiVersion, kind: 'ConversionReview', response: { uid, result: { status: 'Success' }, convertedObjects } }
}

test('how webhooks do is counted under upstream names', async () => {
  const rules = onConfigMaps('CREATE')
  await server.configure('Validating', 'all', [
    { name: 'counted.example.com', clientConfig: hook('/counted'), rules },
    { name: 'broken.example.com', clientConfig: hook('/broken'), rules, failurePolicy: 'Ignore' },
  ])
  server.answers((review, path) => (path === '/broken' ? {} : deny(review, { code: 403 })))
  await create('counted')
  const text = await (await server.test.fetch('/metrics')).text()
  const of = 'name="counted.example.com",type="validating",operation="CREATE"'
  expect(text).toContain(`apiserver_admission_webhook_request_total{${of},code="403",rejected="true"} 1\n`)
  expect(text).toContain(`webhook_rejection_count{${of},error_type="no_error",rejection_code="403"} 1\n`)
  expect(text).toContain(`webhook_admission_duration_seconds_bucket{${of},rejected="true",le="+Inf"} 1\n`)
  expect(text).toContain('webhook_fail_open_count{name="broken.example.com",type="validating"} 1\n')
})
