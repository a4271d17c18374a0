import { afterAll, beforeAll, beforeEach, expect, test } from 'bun:test'
import { startTestServer, type TestServer } from '../../test/kubectl/test-server.ts'
import { columnsOf, nameOf, printer } from '../codec/printer/column.ts'
import type { KubernetesObject } from '../object/object.ts'
import type { ResourceDefinition } from '../resource/definition.ts'
import { type Field, type Schema, schemaFor } from '../schema/schema.ts'
import { validateObject } from '../schema/validation/validation.ts'

// A kind that comes, changes and goes while the server runs, by the door that the built-in ones take.

interface Sized extends KubernetesObject {
  spec: { size: number }
}

const group = 'apps.example.com'
const version = 'v1'
const collection = `/apis/${group}/${version}/namespaces/default/deployments`

function field(json: string, type: Field['type'], of: Partial<Field> = {}): [string, Field] {
  const plain = { proto: json, number: 0, shape: 'single', inline: false, pointer: false, omitempty: true } as const
  const rest = { required: false, listType: undefined, listMapKeys: [], atomic: false, default: undefined, goType: '' }
  return [
    json,
    { ...plain, ...rest, json, type, schema: undefined, patchStrategy: undefined, patchMergeKey: undefined, ...of },
  ]
}

function message(name: string, properties: [string, Field][], isKind = false): Schema {
  const file = `${group}/${version}`
  return { name, file, isKind, form: undefined, atomic: false, fields: [], properties: new Map(properties) }
}

/** `Deployment`, as apps/v1 has one too: only the group tells them apart. */
function definition(revision: string, ...specFields: [string, Field][]): ResourceDefinition {
  const metadata = schemaFor('', 'v1', 'ConfigMap')!.properties.get('metadata')!
  const spec = message('DeploymentSpec', [field('size', 'int32'), ...specFields])
  const properties: [string, Field][] = [['metadata', metadata], field('spec', 'message', { schema: spec })]
  const schema = message('Deployment', properties, true)
  const kind = { group, version, kind: 'Deployment' }
  return {
    ...kind,
    resource: 'deployments',
    singular: 'deployment',
    namespaced: true,
    shortNames: ['dx'],
    categories: [],
    subresources: [],
    schema,
    revision,
    storage: { group, version, schema },
    strategy: {},
    verbs: ['create', 'delete', 'deletecollection', 'get', 'list', 'patch', 'update', 'watch'],
    printer: printer<Sized>(columnsOf('Name', 'Size#'), (object) => [nameOf(object), object.spec.size]),
    emptyStatus: () => undefined,
    setDefaults() {},
    validate: (object, current) => validateObject(object, kind, true, current),
  }
}

let t: TestServer

beforeAll(async () => {
  t = await startTestServer()
})
afterAll(() => t.stop())
beforeEach(() => t.api.registry.define(definition('1')))

// biome-ignore lint/suspicious/noExplicitAny: answers are looked into freely here.
const read = async (path: string, init?: RequestInit): Promise<any> => await (await t.fetch(path, init)).json()
const send = (method: string, path: string, type: string, body: object) =>
  t.fetch(path, { method, headers: { 'content-type': type }, body: JSON.stringify(body) })
const create = (name: string, spec: object) =>
  send('POST', collection, 'application/json', { metadata: { name }, spec })

test('objects are created, listed, patched, applied and deleted', async () => {
  const created = await create('one', { size: 1, other: true })
  expect(created.status).toBe(201)
  expect(created.headers.get('warning')).toContain('unknown field \\"spec.other\\"')
  expect(await created.json()).toMatchObject({
    apiVersion: `${group}/${version}`,
    kind: 'Deployment',
    spec: { size: 1 },
  })
  expect((await create('two', { size: 'much' })).status).toBe(400)
  expect((await create('Not a name', { size: 1 })).status).toBe(422)
  const one = `${collection}/one`
  const patched = await send('PATCH', one, 'application/merge-patch+json', { spec: { size: 2 } })
  expect(await patched.json()).toMatchObject({ spec: { size: 2 } })
  const strategic = await send('PATCH', one, 'application/strategic-merge-patch+json', { spec: { size: 3 } })
  expect([strategic.status, (await strategic.text()).includes('strategic')]).toEqual([415, false])
  const configuration = { apiVersion: `${group}/${version}`, kind: 'Deployment', spec: { size: 3 } }
  const apply = (query: string) => send('PATCH', `${one}?${query}`, 'application/apply-patch+yaml', configuration)
  expect((await apply('fieldManager=b')).status).toBe(409)
  expect(await (await apply('fieldManager=b&force=1')).json()).toMatchObject({ spec: { size: 3 } })
  expect(await read(collection)).toMatchObject({ kind: 'DeploymentList', items: [{ metadata: { name: 'one' } }] })
  const table = { headers: { accept: 'application/json;as=Table;v=v1;g=meta.k8s.io' } }
  expect(await read(collection, table)).toMatchObject({ kind: 'Table', rows: [{ cells: ['one', 3] }] })
  // There are no field numbers to write it in protobuf with.
  const binary = await t.fetch(one, { headers: { accept: 'application/vnd.kubernetes.protobuf' } })
  expect([binary.headers.get('content-type'), ((await binary.json()) as { spec: object }).spec]).toEqual([
    'application/json',
    { size: 3 },
  ])
  expect((await t.fetch(one, { method: 'DELETE' })).status).toBe(200)
  expect((await t.fetch(one)).status).toBe(404)
})

test('discovery and OpenAPI documents follow', async () => {
  const groups = async () => (await read('/apis')).groups.map(({ name }: { name: string }) => name)
  const accept = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList'
  const aggregated = async () => JSON.stringify(await read('/apis', { headers: { accept } }))
  const path = `apis/${group}/${version}`
  const url = async () => (await read('/openapi/v3')).paths[path]?.serverRelativeURL
  const core = (await read('/openapi/v3')).paths['api/v1'].serverRelativeURL
  expect(await groups()).toContain(group)
  expect(await aggregated()).toContain(group)
  expect(await read(`/${path}`)).toMatchObject({ resources: [{ name: 'deployments', shortNames: ['dx'] }] })
  expect(await kubectlNames()).toContain(`deployments.${group}`)
  const first = await url()
  const name = 'com.example.apps.v1.DeploymentSpec'
  const properties = async (of: string) => Object.keys((await read(of)).components.schemas[name].properties)
  expect(await properties(first)).toEqual(['size'])
  t.api.registry.define(definition('2', field('colour', 'string')))
  expect(await url()).not.toBe(first)
  expect(await properties(await url())).toEqual(['size', 'colour'])
  t.api.registry.remove(group, version, 'deployments')
  expect(await groups()).not.toContain(group)
  expect(await aggregated()).not.toContain(group)
  expect([(await t.fetch(`/${path}`)).status, (await t.fetch(`/openapi/v3/${path}`)).status]).toEqual([404, 404])
  expect(await url()).toBeUndefined()
  expect((await read('/openapi/v3')).paths['api/v1'].serverRelativeURL).toBe(core)
})

async function kubectlNames(): Promise<string[]> {
  return (await t.kubectl('api-resources', '-o', 'name')).stdout.split('\n')
}

test('a watch ends with the definition, and the objects are there again with the next', async () => {
  const watch = async () => {
    const response = await t.fetch(`${collection}?watch=1&resourceVersion=${t.store.revision}`)
    const reader = response.body!.getReader()
    return async (wanted: string) => {
      for (let text = ''; ;) {
        const { done, value } = await reader.read()
        if (done) return 'ended'
        text += Buffer.from(value).toString()
        if (text.includes(wanted)) return 'seen'
      }
    }
  }
  const next = await watch()
  const names: (string | undefined)[] = []
  const inProcess = (async () => {
    for await (const event of t.client.resource(definition('1')).watch()) {
      if (event.type !== 'BOOKMARK') names.push(event.object.metadata?.name)
    }
  })()
  expect((await create('stays', { size: 1 })).status).toBe(201)
  expect(await next('stays')).toBe('seen')
  t.api.registry.define(definition('2'))
  expect(await next('nothing')).toBe('ended')
  await inProcess
  expect(names).toEqual(['stays'])
  const again = await watch()
  t.api.registry.remove(group, version, 'deployments')
  expect(await again('nothing')).toBe('ended')
  expect((await t.fetch(collection)).status).toBe(404)
  expect((await create('late', {})).status).toBe(404)
  t.api.registry.define(definition('3'))
  expect(await read(collection)).toMatchObject({ items: [{ metadata: { name: 'stays' } }] })
  // The built-in kind of the same name has nothing to do with it.
  expect(await read('/apis/apps/v1/deployments')).toMatchObject({ kind: 'DeploymentList', items: [] })
})
