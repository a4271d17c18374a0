import { afterAll, beforeAll, expect, test } from 'bun:test'
import { startTestServer, type TestServer } from '../../../test/kubectl/test-server.ts'
import { configmaps, pods } from '../../schema/generated/resources.ts'

let t: TestServer
const kept = '/api/v1/namespaces/default/configmaps/kept'

beforeAll(async () => {
  t = await startTestServer()
  await t.client.resource(configmaps, 'default').create({ metadata: { name: 'kept' } })
  const spec = { containers: [{ name: 'c', image: 'i' }] }
  await t.client.resource(pods, 'default').create({ metadata: { name: 'kept' }, spec })
})
afterAll(() => t.stop())

async function ask(method: string, path: string, body?: object): Promise<string> {
  const headers = { 'content-type': method === 'PATCH' ? 'application/merge-patch+json' : 'application/json' }
  const response = await t.fetch(path, { method, headers, body: body && JSON.stringify(body) })
  const { reason, details } = (await response.json()) as { reason?: string; details?: { causes?: { field: string }[] } }
  return [response.status, reason, details?.causes?.[0]?.field].filter((part) => part !== undefined).join(' ')
}

test('who wants only to try does not find it done, however that is misspelt', async () => {
  for (const query of ['dryRun=all', 'dryRun=', 'dryRun', 'dryRun=true', 'dryRun=All&dryRun=None']) {
    expect(await ask('DELETE', `${kept}?${query}`)).toBe('422 Invalid dryRun')
    expect(await ask('PATCH', `${kept}?${query}`, { data: { a: 'b' } })).toBe('422 Invalid dryRun')
  }
  for (const dryRun of [['all'], [''], ['All', 'None']]) {
    expect(await ask('DELETE', kept, { dryRun })).toBe('422 Invalid dryRun')
    const eviction = { metadata: { name: 'kept' }, deleteOptions: { dryRun } }
    expect(await ask('POST', '/api/v1/namespaces/default/pods/kept/eviction', eviction)).toBe('422 Invalid dryRun')
  }
  expect(await ask('DELETE', kept, { dryRun: ['All'] })).toBe('200')
  expect((await t.client.resource(configmaps, 'default').get('kept')).data).toBeUndefined()
  expect((await t.client.resource(pods, 'default').get('kept')).metadata?.deletionTimestamp).toBeUndefined()
})

test('a deletion is of the object that its query names, too', async () => {
  for (const query of ['uid=another', 'resourceVersion=1']) {
    expect(await ask('DELETE', `${kept}?${query}`)).toBe('409 Conflict')
  }
  const { metadata } = await t.client.resource(configmaps, 'default').get('kept')
  expect(await ask('DELETE', `${kept}?uid=${metadata!.uid}&dryRun=All`)).toBe('200')
})

test('a selector that cannot be read does not select all', async () => {
  for (const selector of [
    'labelSelector=a;b',
    'labelSelector=a%zz',
    'fieldSelector=metadata.name',
    'labelSelector=(',
  ]) {
    expect(await ask('DELETE', `/api/v1/namespaces/default/configmaps?${selector}`)).toBe('400 BadRequest')
  }
  await t.client.resource(configmaps, 'default').get('kept')
})

test('managers have names that can be shown', async () => {
  for (const [name, answer] of [
    ['x'.repeat(129), '422 Invalid fieldManager'],
    ['a%00b', '422 Invalid fieldManager'],
    ['a%20b', '200'],
  ]) {
    expect(await ask('PATCH', `${kept}?fieldManager=${name}&dryRun=All`, {})).toBe(answer!)
  }
  expect(await ask('PATCH', `${kept}?fieldValidation=strict`, {})).toBe('422 Invalid fieldValidation')
})

const twice: [string, string, string][] = [
  ['apply-patch+yaml', 'data:\n  a: b\n  a: c', 'line 3: key "a" already set in map'],
  ['merge-patch+json', '{"data": {"a": "b", "a": "c"}}', 'duplicate field "data.a"'],
  ['strategic-merge-patch+json', '{"data": {"a": "b", "a": "c"}}', 'duplicate field "data.a"'],
  [
    'json-patch+json',
    '[{"op": "add", "path": "/data", "value": {"a": "b", "a": "c"}, "valeu": 1}]',
    'json patch duplicate field "[0].value.a"',
  ],
]

test.each(twice)('a field that stands twice is told, or refused: %s', async (type, body, fault) => {
  const send = (mode: string) =>
    t.fetch(`${kept}?dryRun=All&fieldManager=a&fieldValidation=${mode}`, {
      method: 'PATCH',
      headers: { 'content-type': `application/${type}` },
      body: type.endsWith('yaml') ? `${body}\napiVersion: v1\nkind: ConfigMap` : body,
    })
  const warned = await send('Warn')
  expect([warned.status, warned.headers.get('warning')]).toEqual([200, expect.stringContaining(JSON.stringify(fault))])
  const refused = await send('Strict')
  expect([refused.ok, ((await refused.json()) as { message: string }).message]).toEqual([
    false,
    expect.stringContaining(fault),
  ])
  expect((await send('Ignore')).headers.get('warning')).toBeNull()
})
