import { expect, test } from 'bun:test'
import type { OpenApiV2 } from '../../discovery/openapi-v2.ts'
import type { ExtensionServers } from './extension-servers.ts'
import { clearNamespace } from './namespace-content.ts'
import { mergeOpenApiV2 } from './openapi-v2-merge.ts'
import type { RemoteApi, RemoteApis } from './remote-apis.ts'

const api: RemoteApi = {
  name: 'v1.example.com',
  group: 'example.com',
  version: 'v1',
  isUnchecked: false,
  versionPriority: 1,
  revision: 1,
  service: { namespace: 'a', name: 'b', port: 443 },
  isAvailable: true,
  reason: '',
}

/** Answers each `METHOD TARGET` with what is there, else with 404. */
function answering(answers: Record<string, unknown>): { servers: ExtensionServers; asked: string[] } {
  const asked: string[] = []
  const ask: ExtensionServers['ask'] = async (_api, _user, { method, target }) => {
    asked.push(`${method} ${target}`)
    const answer = answers[`${method} ${target}`]
    const body = new Blob([JSON.stringify(answer ?? {})]).stream()
    return { status: answer ? 200 : 404, headers: new Headers(), body, sizeBytes: undefined }
  }
  return { servers: { ask } as ExtensionServers, asked }
}

test('the document of OpenAPI 2 has their paths, and both forms of what both call alike', async () => {
  const own = { paths: { '/api/': {} }, definitions: { Meta: { type: 'object' }, Same: {} } } as unknown as OpenApiV2
  const reference = (name: string) => ({ $ref: `#/definitions/${name}` })
  const definitions = {
    Thing: { properties: { a: reference('Meta'), b: reference('Same') } },
    Meta: {},
    Same: {},
    Unused: {},
  }
  const paths = {
    '/apis/example.com/v1/things': reference('Thing'),
    '/apis/example.com/v12/things': {},
    '/healthz': {},
  }
  const { servers } = answering({ 'GET /openapi/v2': { paths, definitions } })
  const merged = await mergeOpenApiV2(own, [api], servers)
  expect(merged.paths).toEqual({ '/api/': {}, '/apis/example.com/v1/things': reference('Thing') })
  expect(merged.definitions).toEqual({
    Meta: { type: 'object' },
    Same: {},
    Meta_v2: {},
    Thing: { properties: { a: reference('Meta_v2'), b: reference('Same') } },
  })
  expect(await mergeOpenApiV2(own, [api], answering({}).servers)).toEqual(own)
})

test('what others keep in a namespace is deleted, and what stays is told', async () => {
  const verbs = ['list', 'deletecollection']
  const resources = [
    { name: 'things', namespaced: true, kind: 'Thing', verbs },
    { name: 'things/status', namespaced: true, verbs },
    { name: 'figures', namespaced: true, verbs: ['list'] },
    { name: 'wide', namespaced: false, verbs },
  ]
  const things = '/apis/example.com/v1/namespaces/old/things'
  const { servers, asked } = answering({
    'GET /apis/example.com/v1': { resources },
    [`GET ${things}?limit=500`]: { items: [{ metadata: { name: 'held' } }] },
    [`DELETE ${things}`]: {},
  })
  const away = { ...api, version: 'v2', isAvailable: false }
  const { left, unknown } = await clearNamespace({ all: [api, away] } as unknown as RemoteApis, servers, 'old')
  expect(left.map(({ ref, objects }) => [ref.resource, objects.length])).toEqual([['things', 1]])
  expect(unknown).toEqual(['example.com/v2'])
  const list = `GET ${things}?limit=500`
  expect(asked).toEqual(['GET /apis/example.com/v1', list, `DELETE ${things}`, list])
})
