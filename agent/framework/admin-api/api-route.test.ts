/** Which permission each kind of call needs, and what is recorded. permissions.test.ts has the real calls and a real API server. */
import { expect, mock, test } from 'bun:test'
import { isEmpty, maxLoggedLength } from '../admin-call/policy.ts'
import { AdminRegistry, adminCall, handle } from '../admin-rpc.ts'
import { field } from '../request-schema.ts'
import { adminRoute, maxCallsOfUser } from './api-route.ts'
import { type AdminNode, authorOf, prepareCall } from './dispatch.ts'
import { callsPath, commandHeader, nodeAnnotation, type Part, requestAnnotation, sessionHeader } from './wire.ts'

const call = (name: string) =>
  adminCall(name, {
    id: field.optional(field.string),
    key: field.optional(field.string),
    force: field.optional(field.boolean),
  }).logs('id')
const part = {
  groupPath: '/api/v1',
  resource: 'pods',
  select: (all: string[], namespace: string) => all.filter((one) => one === namespace),
}
const calls = [
  call('root'),
  call('quiet').withoutHistory(),
  call('some').delegable('id'),
  call('all').delegable(),
  call('page').delegableInDashboard(),
  call('setting').reads(isEmpty).delegable(),
  call('list').reads().delegable().perNamespace(part),
]
async function* stream() {
  yield Buffer.from('x')
}
const registry = new AdminRegistry([
  ...calls.map((one) =>
    handle(one.returns(), ({ id }) => (id === 'bad' ? Promise.reject(new Error('quoted')) : ['shop', 'depot'])),
  ),
  handle(call('items').perNamespace(part).streams(), stream),
  handle(call('bytes').streamsBytes(), stream),
])

function scene(more: Partial<AdminNode> = {}) {
  const [finish, record, { signal }] = [mock(), mock(), new AbortController()]
  const begin = mock().mockResolvedValue({ user: { name: 'ann', groups: [] }, signal, finish })
  const allows = mock(() => true)
  const route = adminRoute({ registry, name: 'self', record, ...more })
  function post(target: string, fields = {}, isInProcess = false, changes = {}): Promise<string> {
    const [name, query] = target.split('?')
    const info = { name, path: callsPath + name, method: 'POST', query: new URLSearchParams(query), ...changes }
    const request = {
      info,
      headers: new Headers(),
      body: Buffer.from(JSON.stringify(fields)),
      isInProcess,
      allows,
      begin,
    }
    return route.respond(request as never).then(
      (response) => response.text(),
      ({ code, message }) => `${code} ${message}`,
    )
  }
  return { post, allows, begin, finish, record }
}
const longest = 'x'.repeat(maxLoggedLength - 'all {"id":""}'.length)

test.each<[string, string, object, boolean]>([
  ['root', 'POST as administrator', {}, true],
  ['some', 'POST', { id: 'a', force: null }, false],
  ['some', 'POST as administrator', { id: 'a', force: true }, false],
  ['all', 'POST', { force: true }, false],
  ['all', 'POST', { id: longest }, false],
  ['all', 'POST as administrator', { id: `${longest}x` }, false],
  ['page', 'POST', {}, true],
  ['page', 'POST as administrator', {}, false],
  ['setting', 'GET', {}, false],
  ['setting', 'POST', { id: 'a' }, false],
  ['setting', 'POST', { id: 1 }, false],
  ['setting', 'POST as administrator', { newer: true }, false],
  ['list', 'GET as administrator', { newer: true }, false],
  ['unknown', 'GET', {}, false],
  ['unknown?node=other', 'POST as administrator', {}, false],
])('%s needs %s, case %#', async (target, expected, fields, isFromDashboard) => {
  const { post, begin } = scene()
  await post(target, fields, isFromDashboard)
  const { path, method, needsAdministrator, annotations } = begin.mock.lastCall![0]
  expect(path).toBe(callsPath + target.split('?')[0])
  expect(method + (needsAdministrator ? ' as administrator' : '')).toBe(expected)
  expect(annotations[requestAnnotation].endsWith('...')).toBe(JSON.stringify(fields).includes(`${longest}x`))
  expect(nodeAnnotation in annotations).toBe(target.includes('node='))
})

test.each<[string, string, Partial<AdminNode>]>([
  ['list?node=self', '{"result":["shop","depot"]}', {}],
  ['list?node=other', '{"error":{"code":400,"message":"this node cannot pass', {}],
  ['items', '{"item"', {}],
  ['bytes', '{"bytes":1}', {}],
  ['items?namespace=shop', '{"isDone"', {}],
  ['root?namespace=shop', '400 root applies to the whole cluster', {}],
  ['list?namespace=a/b', '400', {}],
  ['list?node=a/b', '400', {}],
  ['list?node=self&namespace=shop', '400', {}],
  ['root?dryRun=All', '400', {}],
  ['a.b?node=other', '404', {}],
  ['unknown?namespace=shop', '404', {}],
  ['unknown', '503', { starting: () => ['api'] }],
  ['unknown', '400 disabled', { unknownReason: () => 'disabled' }],
])('the response to %s begins with %s', async (target, expected, node) => {
  expect(await scene(node).post(target)).toStartWith(expected)
})

test("a namespace's user needs that namespace's permission, and gets only its part", async () => {
  const { post, begin } = scene()
  expect(await post('list?namespace=shop')).toStartWith('{"result":["shop"]}')
  expect(begin.mock.lastCall).toMatchObject([{ method: 'GET', path: '/api/v1/namespaces/shop/pods' }])
})

test('nothing runs with another method, another path or without a permit', async () => {
  const { post, begin, record } = scene()
  begin.mockImplementation(() => Promise.reject({ code: 403 }))
  for (const [code, info] of [
    ['405', { method: 'GET' }],
    ['404', { path: '/other' }],
    ['403', {}],
  ] as const)
    expect(await post('root', {}, false, info)).toStartWith(code)
  expect(record).not.toHaveBeenCalled()
})

const forwarding = (...parts: Part[]) => ({
  async *forward() {
    yield* parts
  },
})

test.each<[string, object, string | undefined, string | undefined]>([
  ['root', { id: 'a', key: 'secret', force: true }, 'root {"id":"a","force":true}', undefined],
  ['items', {}, 'items', undefined],
  ['root?node=self', {}, 'root on self', undefined],
  ['root?node=other', {}, undefined, undefined],
  ['quiet', {}, undefined, undefined],
  ['list', {}, undefined, undefined],
  ['root', { id: 'bad' }, undefined, 'quoted'],
  ['root', { id: 'bad', key: 'secret' }, undefined, 'the call failed'],
  ['root', { id: 1 }, undefined, expect.stringContaining('invalid root request')],
])('the history and the audit log of %s %j', async (target, fields, action, failure) => {
  const { post, record, finish } = scene(forwarding({ hasWritten: true }))
  await post(target, fields)
  expect([record.mock.lastCall?.[0].action, finish.mock.lastCall![0]?.message]).toEqual([action, failure])
})

test.each<[Part, object, number | undefined]>([
  [{ result: 1 }, {}, undefined],
  [{ item: 1 }, {}, 499],
  [{ result: 1 }, { id: 1 }, 400],
])('a caller disconnects after %j of the request %j: %p', async (last, fields, code) => {
  const [finish, author] = [mock(), authorOf('ann', 'root', new Headers())]
  const prepared = prepareCall({ registry, ...forwarding(last) }, { name: 'root', fields, node: 'other' })
  await Array.fromAsync(prepared.run(author, AbortSignal.abort(), finish)).catch(String)
  expect([finish.mock.lastCall![0]?.code, author.command, author.session.length]).toEqual([code, 'root', 36])
})

test('the headers name the command and its session, and an undefined field counts as absent', () => {
  expect(authorOf('ann', 'root', new Headers({ [commandHeader]: 'a', [sessionHeader]: 'b' }))).toEqual({
    user: 'ann',
    command: 'a',
    session: 'b',
  })
  expect(prepareCall({ registry }, { name: 'some', fields: { force: undefined } }).delegation).toBe('anywhere')
})

test("a user's concurrent calls are limited", async () => {
  const { post } = scene()
  const responses = await Promise.all(Array.from({ length: maxCallsOfUser + 1 }, () => post('list')))
  expect([...responses, await post('list')].filter((text) => text.startsWith('429'))).toHaveLength(1)
})

test('a user without any permission for a call is refused and audited before the body is examined', async () => {
  const { post, allows, begin } = scene()
  expect(await post('setting', 'text')).toBe('400 the request is not a JSON object')
  allows.mockReturnValue(false)
  begin.mockRejectedValue({ code: 403, message: 'forbidden' })
  expect(await post('setting', 'text')).toBe('403 forbidden')
  expect(begin.mock.calls.map(([{ method }]) => method)).toEqual(['POST'])
})
