import { afterAll, beforeAll, describe, expect, test } from 'bun:test'
import { connect } from 'node:net'
import { Duplex } from 'node:stream'
import type { ByteStream } from '../../../../../api/server/pod/pod-streams.ts'
import { createCa, issueCertificate, type KeyedCertificate } from '../../../../../mesh/identity/certificate.ts'
import { silentLogger } from '../../../../../mesh/logger/logger.ts'
import { noPodStreams, startTestServer, type TestServer } from '../../../../../test/kubectl/test-server.ts'
import { until } from '../../../../../test/lab/until.ts'
import { pageFiles } from '../assets/embedded.ts'
import { signWith } from '../model/kubeconfig.ts'
import {
  type BrowserMessage,
  type ForwardLink,
  provenText,
  sessionEnded,
  sessionHeader,
  streamsProtocol,
} from '../model/protocol.ts'
import { type DashboardServer, startDashboardServer } from './dashboard-server.ts'
import { Sessions } from './sessions.ts'

let aheadMs = 0
const clock = { nowMs: () => Date.now() + aheadMs, monotonicMs: () => performance.now() + aheadMs }
const core = '/api/v1/namespaces/default'
const bindings = '/apis/rbac.authorization.k8s.io/v1/namespaces/default/rolebindings'
/** What a pod serves: it tells what it was sent. */
const pod = Bun.serve({
  hostname: '127.0.0.1',
  port: 0,
  async fetch(request, server) {
    if (server.upgrade(request)) return undefined
    return Response.json({ cookie: request.headers.get('cookie'), length: (await request.bytes()).length })
  },
  websocket: { message: (socket, message) => void socket.send(message) },
})
let api: TestServer
let sessions: Sessions
let page: DashboardServer
let files: Record<string, Blob>
let origin: string

beforeAll(async () => {
  const portForward = async () => Duplex.toWeb(connect(pod.port!, '127.0.0.1')) as unknown as ByteStream
  api = await startTestServer({ clock, podStreams: { ...noPodStreams, portForward } })
  const { gateway } = api.server
  sessions = new Sessions(gateway, clock, () => [api.authority.certificatePem])
  files = await pageFiles()
  page = startDashboardServer({
    gateway,
    sessions,
    clock,
    files,
    host: '127.0.0.1',
    port: 0,
    log: silentLogger,
    names: { cluster: 'test', node: 'one' },
    meshLines: () => new Blob(['{}\n']).stream(),
  })
  origin = `http://127.0.0.1:${page.port}`
  await create(`${core}/pods`, 'web', { spec: { nodeName: 'one', containers: [{ name: 'web', image: 'web' }] } })
}, 120_000)

afterAll(async () => {
  await page.stop()
  await api.stop()
  await pod.stop(true)
})

const json = { 'content-type': 'application/json' }

async function create<Made>(path: string, name: string, more = {}): Promise<Made> {
  const made = await api.fetch(path, {
    method: 'POST',
    headers: json,
    body: JSON.stringify({ metadata: { name }, ...more }),
  })
  expect(made.status).toBe(201)
  return (await made.json()) as Made
}

function ask(path: string, secret = '', body?: object, headers = {}, method = body ? 'POST' : 'GET') {
  return fetch(`${origin}${path}`, {
    method,
    body: JSON.stringify(body),
    headers: { ...(body && json), origin, [sessionHeader]: secret, ...headers },
  })
}

const statusOf = async (...request: Parameters<typeof ask>) => (await ask(...request)).status
const signIn = async (shown: object) => ((await (await ask('/session', '', shown)).json()) as { secret: string }).secret
const sessionOf = (name: string, ...groups: string[]) => signIn({ link: sessions.link({ name, groups }) })
const adminSession = () => sessionOf('admin', 'system:masters')

/** All rights in one namespace; gives the way to take them away. */
async function allow(name: string) {
  await create(bindings, name, {
    subjects: [{ kind: 'User', name }],
    roleRef: { kind: 'ClusterRole', name: 'cluster-admin' },
  })
  return () => api.fetch(`${bindings}/${name}`, { method: 'DELETE' })
}

function openTab(secret: string, messages: BrowserMessage[], from = origin) {
  const options = { protocols: [streamsProtocol, secret], headers: { origin: from } }
  const socket = new WebSocket(`ws://127.0.0.1:${page.port}/streams`, options)
  const heard: string[] = []
  socket.onopen = () => messages.map((message) => socket.send(JSON.stringify(message)))
  socket.onmessage = ({ data }) => heard.push(String(data))
  const hears = (text: string) => until(text, () => heard.some((message) => message.includes(text)))
  return {
    heard,
    hears,
    closed: new Promise((resolve) => socket.addEventListener('close', ({ code }) => resolve(code))),
  }
}

describe('what is served', () => {
  test('all of the page is at most 400 kB, compressed', async () => {
    expect(Object.values(files).reduce((sum, { size }) => sum + size, 0)).toBeLessThanOrEqual(400_000)
    const named = [...(await (await ask('/')).text()).matchAll(/(?:href|src)="([^"]+)"/g)].map(([, path]) => path!)
    expect(await Promise.all(named.map((path) => statusOf(path)))).toEqual([200, 200, 200])
    expect(await statusOf('/assets/constructor')).toBe(404)
  })

  test('its policy allows no other host, nothing inline, and no markup made of text', async () => {
    const policy = async () => (await ask('/')).headers.get('content-security-policy')!
    expect(await policy()).not.toBe(await policy())
    expect((await policy()).replace(/nonce-[\w-]{43}/, 'nonce')).toBe(
      "default-src 'none'; script-src 'self'; style-src 'self' 'nonce'; img-src 'self' data:; connect-src 'self'; " +
        "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'",
    )
  })

  test('no other answer can run in its origin', async () => {
    const secret = await adminSession()
    for (const path of [`/kubernetes${core}/pods`, '/kubernetes/nothing', '/nothing', '/healthz', '/session']) {
      const { headers } = await ask(path, secret)
      expect(headers.get('content-security-policy')).toEndWith('sandbox')
      expect(headers.get('x-content-type-options')).toBe('nosniff')
    }
    expect(await (await ask(`/kubernetes${core}/pods/web/proxy/`, secret)).text()).toContain("forward the pod's port")
  })

  test('health is for anybody; metrics and the API are not', async () => {
    const paths = ['/readyz', '/metrics', '/kubernetes/version', '/forwards']
    expect(await Promise.all(paths.map((path) => statusOf(path)))).toEqual([200, 403, 401, 401])
  })

  test('a request from another site does nothing, even with a session', async () => {
    const secret = await adminSession()
    const write = (headers = {}) =>
      statusOf(`/kubernetes${core}/configmaps`, secret, { metadata: { name: 'a' } }, headers)
    for (const from of ['http://elsewhere.test', `http://127.0.0.1:${pod.port}`, 'null']) {
      expect(await write({ origin: from })).toBe(403)
      const tab = openTab(secret, [], from)
      await tab.closed
      expect(tab.heard).toEqual([])
    }
    expect(await write({ 'sec-fetch-site': 'same-site' })).toBe(403)
    expect(await write()).toBe(201)
  })
})

describe('signing in', () => {
  test('a link is good once and for five minutes, its session for twelve hours; no cookie is set', async () => {
    const [link, late] = [1, 2].map(() => sessions.link({ name: 'ann', groups: [] }))
    const answer = await ask('/session', '', { link })
    expect(answer.headers.has('set-cookie')).toBe(false)
    const { secret } = (await answer.json()) as { secret: string }
    expect(await statusOf('/session', '', { link })).toBe(401)
    aheadMs += 301_000
    expect(await statusOf('/session', '', { link: late })).toBe(401)
    expect(await (await ask('/session', secret)).json()).toEqual({ user: 'ann', cluster: 'test', node: 'one' })
    aheadMs += 12 * 3600_000
    expect(await statusOf('/session', secret)).toBe(401)
  })

  test.each([{ token: 'wrong' }, { token: 'wrong words' }, { token: 'wrong\nü€' }, { token: ['wrong'] }, {}])(
    '%j is refused, and not repeated',
    async (shown) => {
      const answer = await ask('/session', '', shown)
      expect(answer.status).toBeOneOf([400, 401])
      expect(await answer.text()).not.toContain('wrong')
    },
  )

  test("a token's session ends with the token", async () => {
    await create(`${core}/serviceaccounts`, 'till')
    const { status } = await create<{ status: { token: string } }>(`${core}/serviceaccounts/till/token`, 'till', {
      spec: {},
    })
    const secret = await signIn({ token: status.token })
    const tab = openTab(secret, [])
    await tab.hears('beat')
    await api.fetch(`${core}/serviceaccounts/till`, { method: 'DELETE' })
    expect(await tab.closed).toBe(sessionEnded)
    expect(await statusOf('/session', secret)).toBe(401)
  })

  test('a certificate counts with its key, for this page, once, and while it is valid', async () => {
    const issue = (authority: KeyedCertificate, use: 'client' | 'server' = 'client') =>
      issueCertificate(authority, { commonName: 'bo', uses: [use], nowMs: clock.nowMs(), lifetimeMs: 3600_000 })
    const prove = async ({ certificatePem, keyPem }: KeyedCertificate, site = origin) => {
      const { challenge } = (await (await ask('/session/challenge', '', {})).json()) as { challenge: string }
      return { certificate: certificatePem, challenge, signature: await signWith(keyPem, provenText(site, challenge)) }
    }
    const own = await issue(api.authority)
    const foreign = await issue(await createCa('test', clock.nowMs(), 7200_000))
    const proof = await prove(own)
    const secret = await signIn(proof)
    expect(await (await ask('/session', secret)).json()).toMatchObject({ user: 'bo' })
    const refused = [
      proof,
      await prove(foreign),
      await prove({ ...own, keyPem: foreign.keyPem }),
      await prove({ ...own, certificatePem: 'none' }),
      await prove(own, 'https://elsewhere.test'),
      await prove(await issue(api.authority, 'server')),
    ]
    for (const shown of refused) expect(await statusOf('/session', '', shown)).toBe(401)
    aheadMs += 3700_000
    expect(await statusOf('/session', secret)).toBe(401)
  })
})

describe('rights', () => {
  test('are those of who signed in, and what is open ends with them', async () => {
    const revoke = await allow('cy')
    const secret = await sessionOf('cy')
    expect(await (await ask(`/kubernetes${core}/pods`, secret)).json()).toMatchObject({ kind: 'PodList' })
    expect(await statusOf('/kubernetes/api/v1/pods', secret)).toBe(403)
    const tab = openTab(secret, [
      { id: 1, kind: 'read', path: `${core}/pods?watch=true` },
      { id: 2, kind: 'mesh' },
      { id: 3, kind: 'terminal', path: `${core}/pods/web/portforward?stdout=true&command=sh` },
    ])
    await tab.hears('ADDED')
    await tab.hears('"id":2,"refusal":{"code":403')
    await tab.hears('"id":3,"refusal":{"code":400')
    await revoke()
    await tab.hears('"id":1,"refusal":{"code":403')
    await ask('/session', secret, undefined, {}, 'DELETE')
    expect(await tab.closed).toBe(sessionEnded)
  })

  test('a forwarded port is another origin, for who has its link, and tells the pod no secret', async () => {
    const secret = await sessionOf('di')
    const target = { namespace: 'default', pod: 'web', port: 80 }
    expect(await statusOf('/forwards', secret, target)).toBe(403)
    const revoke = await allow('di')
    const { ownPort, path } = (await (await ask('/forwards', secret, target)).json()) as ForwardLink
    const at = `http://127.0.0.1:${ownPort}`
    const own = (await fetch(`${at}${path}`)).headers.get('set-cookie')!.split(';')[0]
    const cookie = `skein-forward-1=other; ${own}; cart=2`
    const refused: Record<string, string>[] = [{}, { cookie, origin }, { cookie, 'service-worker': 'script' }]
    for (const headers of refused) expect((await fetch(at, { headers })).status).toBe(403)
    const posted = await fetch(at, { method: 'POST', headers: { cookie }, body: new Uint8Array(3e6) })
    expect(await posted.json()).toEqual({ cookie: 'cart=2', length: 3e6 })
    const socket = new WebSocket(`ws://127.0.0.1:${ownPort}`, { headers: { cookie } })
    socket.onopen = () => socket.send('hello')
    expect(
      await new Promise<string>((resolve) => socket.addEventListener('message', ({ data }) => resolve(data))),
    ).toBe('hello')
    await Promise.all([new Promise((resolve) => socket.addEventListener('close', resolve)), revoke()])
    expect(await (await ask('/forwards', secret)).json()).toEqual([])
  })
})

test('a large body is refused before sign-in', async () => {
  expect(await statusOf('/session', '', { token: 'x'.repeat(100_000) })).toBe(413)
})
