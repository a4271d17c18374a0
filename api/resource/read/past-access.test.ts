import { afterEach, beforeEach, expect, test } from 'bun:test'
import { systemClock } from '../../../mesh/clock/clock.ts'
import { MemoryStore } from '../../../mesh/store/test/memory.ts'
import { startTestServer, type TestServer } from '../../../test/kubectl/test-server.ts'
import { isReason } from '../../object/api-error.ts'
import { configmaps, namespaces, rolebindings, secrets } from '../../schema/generated/resources.ts'

const slow = 120_000
let t: TestServer
/** Added to the clock of the store: five minutes pass in no time. */
let laterMs = 0

beforeEach(async () => {
  laterMs = 0
  const clock = { ...systemClock, nowMs: () => Date.now() + laterMs }
  t = await startTestServer({}, new MemoryStore({ clock }))
})
afterEach(() => t.stop())

// biome-ignore lint/suspicious/noExplicitAny: answers are looked into freely here.
type Any = any

async function ask(path: string, user = 'new-tenant'): Promise<{ code: number; body: Any; text: string }> {
  const response = await t.fetch(path, { headers: { 'impersonate-user': user } })
  const text = await response.text()
  const body = text.startsWith('{') ? JSON.parse(text.split('\n')[0]!) : undefined
  // A watch tells by an event that it cannot begin.
  return { code: response.status, text, body: body?.type === 'ERROR' ? body.object : body }
}

/** A namespace whose admin is this user. */
async function makeNamespace(name: string, admin: string): Promise<void> {
  await t.client.resource(namespaces).create({ metadata: { name, annotations: { of: admin } } })
  await t.client.resource(rolebindings, name).create({
    metadata: { name: 'admin' },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'admin' },
    subjects: [{ apiGroup: 'rbac.authorization.k8s.io', kind: 'User', name: admin }],
  })
}

/** What the controller of namespaces does. */
async function endNamespace(name: string): Promise<void> {
  await t.client.resource(namespaces).delete(name)
  for (const ref of [secrets, rolebindings, configmaps]) {
    const all = t.client.resource(ref as typeof secrets, name)
    for (const { metadata } of (await all.list()).items) await all.delete(metadata!.name!)
  }
  const ended = { metadata: { name }, spec: { finalizers: [] } }
  await t.client.resource(namespaces).createSubresource(name, 'finalize', ended).catch(ignoreGone)
  expect((await ask(`/api/v1/namespaces/${name}`, 'system:admin')).code).not.toBe(200)
}

function ignoreGone(error: unknown): void {
  if (!isReason(error, 'NotFound')) throw error
}

async function makeSecrets(namespace: string, names: string[], value: string): Promise<string> {
  let version = ''
  for (const name of names) {
    const made = await t.client.resource(secrets, namespace).create({ metadata: { name }, stringData: { key: value } })
    version = made.metadata!.resourceVersion!
  }
  return version
}

const page = (rv: number, start: string) =>
  Buffer.from(JSON.stringify({ v: 'meta.k8s.io/v1', rv, start })).toString('base64url')

test(
  'who gets a name of a namespace gets nothing of the namespace that had it before',
  async () => {
    await makeNamespace('shop', 'old-tenant')
    const then = await makeSecrets('shop', ['a', 'b'], 'of the old tenant')
    const of = '/api/v1/namespaces/shop/secrets'
    expect(
      (await ask(`${of}?resourceVersion=${then}&resourceVersionMatch=Exact`, 'old-tenant')).body.items,
    ).toHaveLength(2)
    await endNamespace('shop')
    await makeNamespace('shop', 'new-tenant')
    await makeSecrets('shop', ['c'], 'of the new tenant')

    const start = 'registry/core/secrets/shop/a'
    const ways = [
      `${of}?resourceVersion=${then}&resourceVersionMatch=Exact`,
      `${of}?resourceVersion=${then}&resourceVersionMatch=Exact&limit=1`,
      `${of}?fieldSelector=metadata.name%3Da&resourceVersion=${then}&resourceVersionMatch=Exact`,
      `${of}?limit=5&continue=${page(Number(then), start)}`,
      `${of}?watch=1&timeoutSeconds=1&resourceVersion=${then}`,
      `/api/v1/watch/namespaces/shop/secrets?timeoutSeconds=1&resourceVersion=${then}`,
      `/api/v1/watch/namespaces/shop/secrets/a?timeoutSeconds=1&resourceVersion=${then}`,
      `/api/v1/watch/namespaces/shop?timeoutSeconds=1&resourceVersion=${then}`,
    ]
    for (const way of ways) {
      const { body, text } = await ask(way)
      expect([way, body]).toMatchObject([way, { kind: 'Status', code: 410, reason: 'Expired' }])
      expect(text).not.toContain('old-tenant')
      expect(text).not.toContain(btoa('of the old tenant'))
    }
    expect((await ask(`${of}/a?resourceVersion=${then}`)).code).toBe(404)
    expect((await ask(of)).body.items.map((item: Any) => item.metadata.name)).toEqual(['c'])
  },
  slow,
)

test(
  'who is let in later does not see what a secret was before',
  async () => {
    await makeNamespace('shop', 'old-tenant')
    const made = await makeSecrets('shop', ['a'], 'of before')
    const changed = { stringData: { key: 'of now' } }
    await t.client.resource(secrets, 'shop').patch('a', changed, { type: 'merge' })
    const of = '/api/v1/namespaces/shop/secrets'
    const ways = [
      `${of}?resourceVersion=${made}&resourceVersionMatch=Exact`,
      `${of}?watch=1&timeoutSeconds=1&resourceVersion=${Number(made) - 1}`,
    ]
    for (const way of ways) expect((await ask(way, 'old-tenant')).text).toContain(btoa('of before'))
    await t.client.resource(rolebindings, 'shop').create({
      metadata: { name: 'second' },
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'admin' },
      subjects: [{ apiGroup: 'rbac.authorization.k8s.io', kind: 'User', name: 'new-tenant' }],
    })
    for (const way of ways) expect((await ask(way)).body).toMatchObject({ code: 410, reason: 'Expired' })
    expect((await ask(of)).text).toContain(btoa('of now'))
  },
  slow,
)

test(
  'a watch of a namespace does not go on in the next one of its name',
  async () => {
    await makeNamespace('shop', 'old-tenant')
    const init = { headers: { 'impersonate-user': 'old-tenant' } }
    const watching = await t.fetch('/api/v1/namespaces/shop/secrets?watch=1', init)
    const all = watching.text()
    await endNamespace('shop')
    await makeNamespace('shop', 'new-tenant')
    await makeSecrets('shop', ['c'], 'of the new tenant')
    const events = (await all)
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line))
    expect(events.at(-1)).toMatchObject({ type: 'ERROR', object: { code: 410 } })
    expect(JSON.stringify(events)).not.toContain('"name":"c"')
  },
  slow,
)

test(
  'clients look back for minutes, the rest is Expired, and a list in chunks can go on',
  async () => {
    await makeNamespace('shop', 'new-tenant')
    await makeSecrets('shop', ['a', 'b', 'c'], 'x')
    const of = '/api/v1/namespaces/shop/secrets'
    const first = (await ask(`${of}?limit=1`)).body
    const then = first.metadata.resourceVersion
    await t.client.resource(secrets, 'shop').delete('b')
    laterMs = 4 * 60_000
    await makeSecrets('shop', ['d'], 'x')
    const names = (list: Any) => list.items.map((item: Any) => item.metadata.name)
    const exact = `${of}?resourceVersion=${then}&resourceVersionMatch=Exact`
    expect(names((await ask(exact)).body)).toEqual(['a', 'b', 'c'])
    expect(names((await ask(`${of}?limit=5&continue=${first.metadata.continue}`)).body)).toEqual(['b', 'c'])

    laterMs = 11 * 60_000
    await makeSecrets('shop', ['e'], 'x')
    expect((await ask(exact)).body).toMatchObject({
      code: 410,
      reason: 'Expired',
      message: 'The resourceVersion for the provided list is too old.',
    })
    expect((await ask(`${of}?watch=1&timeoutSeconds=1&resourceVersion=${then}`)).body).toMatchObject({ code: 410 })
    const refused = (await ask(`${of}?limit=5&continue=${first.metadata.continue}`)).body
    expect(refused).toMatchObject({ code: 410, reason: 'Expired' })
    const rest = await ask(`${of}?limit=2&continue=${refused.metadata.continue}`)
    expect(names(rest.body)).toEqual(['c', 'd'])
    expect(names((await ask(`${of}?limit=2&continue=${rest.body.metadata.continue}`)).body)).toEqual(['e'])
  },
  slow,
)

test(
  'a list in chunks ends in time though nothing of its kind changed, and can go on',
  async () => {
    await makeNamespace('shop', 'new-tenant')
    await makeSecrets('shop', ['a', 'b'], 'x')
    const of = '/api/v1/namespaces/shop/secrets'
    const { continue: token } = (await ask(`${of}?limit=1`)).body.metadata
    for (const minutes of [4, 11]) {
      laterMs = minutes * 60_000
      await t.client.resource(configmaps, 'default').create({ metadata: { name: `after-${minutes}` } })
    }
    const refused = (await ask(`${of}?limit=1&continue=${token}`)).body
    expect(refused).toMatchObject({ code: 410, reason: 'Expired' })
    const rest = (await ask(`${of}?limit=1&continue=${refused.metadata.continue}`)).body
    expect(rest.items.map((item: Any) => item.metadata.name)).toEqual(['b'])
  },
  slow,
)

test(
  'a watch goes on from an old version where nothing happened since',
  async () => {
    const quiet = await t.client.resource(configmaps, 'default').create({ metadata: { name: 'quiet' } })
    laterMs = 60 * 60_000
    await makeSecrets('default', ['a'], 'x')
    laterMs += 60 * 60_000
    await makeSecrets('default', ['b'], 'x')
    // Of others' events this client saw none, and missed none.
    await t.client.resource(configmaps, 'kube-system').create({ metadata: { name: 'loud' } })
    laterMs += 60 * 60_000
    await makeSecrets('default', ['c'], 'x')
    laterMs += 60 * 60_000
    await makeSecrets('default', ['d'], 'x')
    const path = `/api/v1/namespaces/default/configmaps?watch=1&resourceVersion=${quiet.metadata!.resourceVersion}`
    const watching = await t.fetch(`${path}&timeoutSeconds=1`)
    await t.client.resource(configmaps, 'default').create({ metadata: { name: 'next' } })
    expect(JSON.parse(await watching.text())).toMatchObject({ type: 'ADDED', object: { metadata: { name: 'next' } } })
  },
  slow,
)
