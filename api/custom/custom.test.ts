import { afterAll, beforeAll, expect, test } from 'bun:test'
import { startTestServer, type TestServer } from '../../test/kubectl/test-server.ts'
import { CustomResources } from './custom-resources.ts'

// Definitions are established by the leader; here the test says so.

let t: TestServer
beforeAll(async () => {
  t = await startTestServer()
})
afterAll(() => t.stop())

const definitions = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'
const group = 'example.com'
const collection = `/apis/${group}/v1/namespaces/default/widgets`

// biome-ignore lint/suspicious/noExplicitAny: answers are looked into freely here.
type Any = any

async function send(method: string, path: string, body?: object, type = 'application/json') {
  const headers = { 'content-type': type }
  const response = await t.fetch(path, { method, headers, body: body && JSON.stringify(body) })
  const warnings = response.headers.get('warning') ?? ''
  return { code: response.status, warnings, body: (await response.json()) as Any }
}

async function define(spec: object, name = 'widgets'): Promise<void> {
  const singular = name.slice(0, -1)
  const kind = singular[0]!.toUpperCase() + singular.slice(1)
  const others = { shortNames: [`${singular}x`], categories: ['all'] }
  const names = { plural: name, singular, kind, listKind: `${kind}List`, ...others }
  const definition = { metadata: { name: `${name}.${group}` }, spec: { group, scope: 'Namespaced', names, ...spec } }
  const made = await send('POST', definitions, definition)
  expect(made.code).toBe(201)
  const condition = { type: 'Established', status: 'True' }
  const status = { acceptedNames: names, conditions: [condition], storedVersions: ['v1'] }
  const path = `${definitions}/${name}.${group}/status`
  expect((await send('PATCH', path, { status }, 'application/merge-patch+json')).code).toBe(200)
}

test('a definition serves its objects', async () => {
  const properties = { size: { type: 'integer', default: 3 }, colour: { type: 'string' } }
  const schema = { openAPIV3Schema: { type: 'object', properties: { spec: { type: 'object', properties } } } }
  await define({ versions: [{ name: 'v1', served: true, storage: true, schema }] })
  const created = await send('POST', `${collection}`, { metadata: { name: 'one' }, spec: { colour: 'red', other: 1 } })
  expect(created).toMatchObject({ code: 201, body: { kind: 'Widget', spec: { size: 3, colour: 'red' } } })
  expect(created.body.spec.other).toBeUndefined()
  expect(created.warnings).toContain('unknown field \\"spec.other\\"')
  expect(created.body.metadata).toMatchObject({ generation: 1 })
  const wrong = await send('POST', collection, { metadata: { name: 'two' }, spec: { size: 'much' } })
  expect(wrong).toMatchObject({ code: 422, body: { details: { causes: [{ field: 'spec.size' }] } } })
  const patched = await send('PATCH', `${collection}/one`, { spec: { size: 4 } }, 'application/merge-patch+json')
  expect(patched.body).toMatchObject({ spec: { size: 4 }, metadata: { generation: 2 } })
  expect((await send('GET', collection)).body).toMatchObject({
    kind: 'WidgetList',
    items: [{ kind: 'Widget', spec: { size: 4 } }],
  })
  const shown = await t.kubectl('get', 'widgetx')
  expect(shown.stdout).toMatch(/^NAME +AGE\none +\d+s\n$/)
  expect((await t.kubectl('get', 'all', '-A')).stdout).toMatch(/^default +widget\.example\.com\/one +\d+s$/m)
  expect((await t.kubectl('explain', 'widgets.spec.size')).stdout).toContain('size <integer>')
  expect((await send('DELETE', `${collection}/one`)).code).toBe(200)
})

const merge = 'application/merge-patch+json'

test('versions show the same object, each with its own defaults and fields', async () => {
  const schemaWith = (properties: object) => ({
    openAPIV3Schema: { type: 'object', properties: { spec: { type: 'object', properties } } },
  })
  const versions = [
    { name: 'v1', served: true, storage: true, schema: schemaWith({ a: { type: 'string' }, b: { type: 'string' } }) },
    {
      name: 'v2beta1',
      served: true,
      storage: false,
      schema: schemaWith({ a: { type: 'string' }, c: { type: 'integer', default: 5 } }),
    },
  ]
  await define({ versions }, 'gadgets')
  const at = (version: string) => `/apis/${group}/${version}/namespaces/default/gadgets`
  await send('POST', at('v2beta1'), { metadata: { name: 'one' }, spec: { a: 'x' } })
  expect((await send('GET', `${at('v1')}/one`)).body).toMatchObject({ apiVersion: `${group}/v1`, spec: { a: 'x' } })
  const other = await send('GET', at('v2beta1'))
  expect(other.body).toMatchObject({ apiVersion: `${group}/v2beta1`, items: [{ spec: { a: 'x', c: 5 } }] })
  const { body: found } = await send('GET', `/apis/${group}`)
  expect(found.versions.map(({ version }: Any) => version)).toEqual(['v1', 'v2beta1'])
  // A default that comes later holds for what was there before.
  versions[0]!.schema = schemaWith({ a: { type: 'string' }, d: { type: 'integer', default: 7 } })
  expect((await send('PATCH', `${definitions}/gadgets.${group}`, { spec: { versions } }, merge)).code).toBe(200)
  const shown = async () => (await send('GET', at('v1'))).body.items?.[0].spec
  while ((await shown())?.d === undefined) await Bun.sleep(5)
  expect((await send('GET', `${at('v1')}/one`)).body.spec).toEqual({ a: 'x', d: 7 })
})

test('status and scale are written apart, fields can be selected, columns are shown', async () => {
  const scale = {
    specReplicasPath: '.spec.count',
    statusReplicasPath: '.status.count',
    labelSelectorPath: '.status.by',
  }
  const additionalPrinterColumns = [
    { name: 'Count', type: 'integer', jsonPath: '.spec.count' },
    { name: 'Ready', type: 'string', jsonPath: '.status.conditions[?(@.type=="Ready")].status' },
  ]
  const spec = { type: 'object', properties: { count: { type: 'integer' }, colour: { type: 'string' } } }
  const status = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true }
  const schema = { openAPIV3Schema: { type: 'object', properties: { spec, status } } }
  const selectableFields = [{ jsonPath: '.spec.colour' }]
  const parts = { schema, subresources: { status: {}, scale }, selectableFields, additionalPrinterColumns }
  await define({ versions: [{ name: 'v1', served: true, storage: true, ...parts }] }, 'sets')
  const path = `/apis/${group}/v1/namespaces/default/sets`
  const made = await send('POST', path, {
    metadata: { name: 'one' },
    spec: { count: 2, colour: 'red' },
    status: { x: 1 },
  })
  expect(made.body.status).toBeUndefined()
  const told = { count: 1, by: 'a=b', conditions: [{ type: 'Ready', status: 'True' }] }
  const changed = await send('PATCH', `${path}/one/status`, { status: told, spec: { count: 9 } }, merge)
  expect(changed.body).toMatchObject({ spec: { count: 2 }, status: told, metadata: { generation: 1 } })
  const scaled = await send('PATCH', `${path}/one/scale`, { spec: { replicas: 4 } }, merge)
  expect(scaled.body).toMatchObject({ kind: 'Scale', spec: { replicas: 4 }, status: { replicas: 1, selector: 'a=b' } })
  expect((await send('GET', `${path}/one`)).body).toMatchObject({ spec: { count: 4 }, metadata: { generation: 2 } })
  expect((await send('GET', `${path}?fieldSelector=spec.colour%3Dred`)).body.items).toHaveLength(1)
  expect((await send('GET', `${path}?fieldSelector=spec.colour%3Dblue`)).body.items).toHaveLength(0)
  const shown = await t.kubectl('get', 'sets')
  expect(shown).toMatchObject({ stderr: '', stdout: expect.stringMatching(/^NAME +COUNT +READY\none +4 +True\n$/) })
})

test('applied lists are merged by their keys, and what was wrong before may stay', async () => {
  const port = {
    type: 'object',
    required: ['name'],
    properties: { name: { type: 'string' }, port: { type: 'integer' } },
  }
  const lists = { 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['name'] }
  const properties = (maximum: number): Any => ({
    ports: { type: 'array', items: port, ...lists },
    size: { type: 'integer', maximum },
  })
  const version = (maximum: number) => ({
    name: 'v1',
    served: true,
    storage: true,
    schema: {
      openAPIV3Schema: { type: 'object', properties: { spec: { type: 'object', properties: properties(maximum) } } },
    },
  })
  await define({ versions: [version(10)] }, 'doors')
  const path = `/apis/${group}/v1/namespaces/default/doors/one`
  const apply = (manager: string, spec: object) =>
    send(
      'PATCH',
      `${path}?fieldManager=${manager}`,
      { apiVersion: `${group}/v1`, kind: 'Door', metadata: { name: 'one' }, spec },
      'application/apply-patch+yaml',
    )
  expect((await apply('a', { size: 9, ports: [{ name: 'x', port: 1 }] })).code).toBe(201)
  expect((await apply('b', { ports: [{ name: 'y', port: 2 }] })).body.spec.ports).toHaveLength(2)
  expect((await apply('b', { ports: [{ name: 'x', port: 2 }] })).code).toBe(409)
  expect((await apply('b', { ports: [] })).body.spec).toEqual({ size: 9, ports: [{ name: 'x', port: 1 }] })
  const twice = { spec: { ports: [{ name: 'x' }, { name: 'x' }] } }
  expect((await send('PATCH', path, twice, merge)).body.details.causes).toMatchObject([{ field: 'spec.ports[1]' }])
  await send('PATCH', `${definitions}/doors.${group}`, { spec: { versions: [version(5)] } }, merge)
  expect((await send('PATCH', path, { metadata: { labels: { a: 'b' } } }, merge)).code).toBe(200)
  expect((await send('PATCH', path, { spec: { size: 8 } }, merge)).code).toBe(422)
})

test('a webhook converts what is written, read and watched in another version', async () => {
  const calls: string[] = []
  t.api.registry.callWebhook = async (_, review: Any) => {
    const { uid, desiredAPIVersion, objects } = review.request
    calls.push(`${objects.length} ${desiredAPIVersion.split('/')[1]}`)
    const convertedObjects = objects.map(({ spec, ...rest }: Any) => {
      const converted = desiredAPIVersion.endsWith('v1') ? { host: spec.address } : { address: spec.host }
      return { ...rest, apiVersion: desiredAPIVersion, spec: converted }
    })
    return { ...review, request: undefined, response: { uid, result: { status: 'Success' }, convertedObjects } }
  }
  const versionWith = (name: string, field: string, storage: boolean) => {
    const spec = { type: 'object', required: [field], properties: { [field]: { type: 'string' } } }
    const schema = { openAPIV3Schema: { type: 'object', properties: { spec } } }
    return { name, served: true, storage, schema, selectableFields: [{ jsonPath: `.spec.${field}` }] }
  }
  const clientConfig = { url: 'https://localhost:9443/convert' }
  const conversion = { strategy: 'Webhook', webhook: { clientConfig, conversionReviewVersions: ['v1'] } }
  await define(
    { versions: [versionWith('v1', 'host', true), versionWith('v2', 'address', false)], conversion },
    'hosts',
  )
  const at = (version: string) => `/apis/${group}/${version}/namespaces/default/hosts`
  const made = await send('POST', at('v2'), { metadata: { name: 'one' }, spec: { address: 'a' } })
  expect(made).toMatchObject({ code: 201, body: { apiVersion: `${group}/v2`, spec: { address: 'a' } } })
  await send('POST', at('v1'), { metadata: { name: 'two' }, spec: { host: 'b' } })
  expect((await send('GET', `${at('v1')}/one`)).body.spec).toEqual({ host: 'a' })
  calls.length = 0
  const { body } = await send('GET', at('v2'))
  expect(body.items.map(({ spec }: Any) => spec)).toEqual([{ address: 'a' }, { address: 'b' }])
  expect(calls).toEqual(['2 v2'])
  const patched = await send('PATCH', `${at('v2')}/one`, { spec: { address: 'c' } }, merge)
  expect(patched.body.spec).toEqual({ address: 'c' })
  const watched = async (query: string) => {
    const answer = await t.fetch(`${at('v2')}?watch=1&timeoutSeconds=1${query}`)
    const events = (await answer.text()).trim().split('\n')
    return events.map((line) => JSON.parse(line)).map(({ type, object }) => `${type} ${object.spec.address}`)
  }
  expect(await watched('')).toEqual(['ADDED c', 'ADDED b'])
  const selector = '&fieldSelector=spec.address%3Dc'
  const found = (await send('GET', `${at('v2')}?${selector}`)).body
  expect(found.items.map(({ spec }: Any) => spec)).toEqual([{ address: 'c' }])
  expect(await watched(selector)).toEqual(['ADDED c'])
  await send('PATCH', `${at('v1')}/one`, { spec: { host: 'd' } }, merge)
  await send('PATCH', `${at('v1')}/two`, { spec: { host: 'c' } }, merge)
  expect(await watched(`${selector}&resourceVersion=${found.metadata.resourceVersion}`)).toEqual([
    'DELETED c',
    'ADDED c',
  ])
  expect((await send('GET', `${at('v2')}?fieldSelector=spec.host%3Dc`)).code).toBe(400)
})

test('the rules of a schema are applied, to the status too', async () => {
  const rule = (text: string) => ({ 'x-kubernetes-validations': [{ rule: text, message: `not so: ${text}` }] })
  const spec = { type: 'object', properties: { size: { type: 'integer', ...rule('self >= oldSelf') } } }
  const status = { type: 'object', properties: { used: { type: 'integer' } } }
  const whole = rule('!has(self.status) || self.status.used <= self.spec.size')
  const schema = { openAPIV3Schema: { type: 'object', properties: { spec, status }, ...whole } }
  await define(
    { versions: [{ name: 'v1', served: true, storage: true, schema, subresources: { status: {} } }] },
    'tanks',
  )
  const path = `/apis/${group}/v1/namespaces/default/tanks`
  expect((await send('POST', path, { metadata: { name: 'one' }, spec: { size: 2 } })).code).toBe(201)
  const smaller = await send('PATCH', `${path}/one`, { spec: { size: 1 } }, merge)
  expect(smaller).toMatchObject({ code: 422, body: { details: { causes: [{ field: 'spec.size' }] } } })
  expect((await send('PATCH', `${path}/one`, { spec: { size: 3 } }, merge)).code).toBe(200)
  expect((await send('PATCH', `${path}/one/status`, { status: { used: 4 } }, merge)).code).toBe(422)
  expect((await send('PATCH', `${path}/one/status`, { status: { used: 3 } }, merge)).code).toBe(200)
})

test('who uses a version that is deprecated is told which to use', async () => {
  const versions = [
    { name: 'v1', served: true, storage: true },
    { name: 'v1beta1', served: true, storage: false, deprecated: true },
    { name: 'v1alpha1', served: true, storage: false, deprecated: true, deprecationWarning: 'gone by spring' },
  ]
  const schema = { openAPIV3Schema: { type: 'object' } }
  await define({ versions: versions.map((version) => ({ ...version, schema })) }, 'gears')
  const told = async (version: string) => (await send('GET', `/apis/${group}/${version}/gears`)).warnings
  expect(await told('v1')).toBe('')
  expect(await told('v1beta1')).toBe('299 - "example.com/v1beta1 Gear is deprecated; use example.com/v1 Gear"')
  expect(await told('v1alpha1')).toBe('299 - "gone by spring"')
})

test('a stand-in has the same OpenAPI document as its stored CRD', async () => {
  const schema = { openAPIV3Schema: { type: 'object', properties: { spec: { type: 'object', required: [] } } } }
  const versions = [{ name: 'v1', served: true, storage: true, schema }]
  const names = { plural: 'bolts', kind: 'Bolt' }
  const crd = { metadata: { name: `bolts.${group}` }, spec: { group, scope: 'Namespaced', names, versions } }
  const described = async () =>
    (await send('GET', `/openapi/v3/apis/${group}/v1`)).body.components.schemas['com.example.v1.Bolt']
  const withStandIn = new CustomResources(t.api.registry, [crd])
  try {
    const before = await described()
    // Go's clients drop an empty list, and then find that the document has changed.
    expect(before.properties.spec).toEqual({ type: 'object' })
    await define({ versions }, 'bolts')
    expect(await described()).toEqual(before)
  } finally {
    withStandIn.stop()
  }
})
