import { afterAll, beforeAll, expect, test } from 'bun:test'
import type { AddressInfo } from 'node:net'
import { connect, createServer, type Server, type TLSSocket } from 'node:tls'
import { createCa, issueCertificate } from '../../../mesh/identity/certificate.ts'
import { hostPodStreams } from '../../../test/kubectl/host-pod-streams.ts'
import { startTestServer, type TestServer } from '../../../test/kubectl/test-server.ts'
import {
  apiservices,
  clusterrolebindings,
  clusterroles,
  endpointslices,
  pods,
  services,
} from '../../schema/generated/resources.ts'
import { frontProxyCa } from './extension-servers.ts'

// The server of an extension, which answers what each test wants, and keeps what it was asked. Its pod is this machine.
const group = 'things.example.com'
const path = `/apis/${group}/v1`
const list = { kind: 'APIResourceList', apiVersion: 'v1', groupVersion: `${group}/v1` }
const resources = [
  {
    name: 'things',
    singularName: 'thing',
    namespaced: true,
    kind: 'Thing',
    verbs: ['get', 'list'],
    shortNames: ['th'],
  },
  { name: 'things/status', singularName: '', namespaced: true, kind: 'Thing', verbs: ['get'] },
]
let t: TestServer
let extension: Server
let heard: { head: string; isTrusted: boolean }[] = []
let connections = 0
let answer: (head: string, socket: TLSSocket) => void

const json = (value: unknown, more = '') => {
  const text = JSON.stringify(value)
  return `HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: ${text.length}\r\n${more}\r\n${text}`
}
const usual: typeof answer = (head, socket) => {
  if (head.startsWith(`GET ${path} `)) socket.end(json({ ...list, resources }))
  else if (head.startsWith('GET /openapi/v3 ')) socket.end(json({ paths: {} }))
  else socket.end(json({ items: [] }))
}

beforeAll(async () => {
  const tokens = new Map([
    ['reader', { name: 'reader', uid: 'u1', groups: ['a, b', 'c'], extra: { 'example.com/scopes': ['x', 'y'] } }],
    ['stranger', { name: 'stranger', groups: [] }],
    ['liar', { name: 'liar\r\nX-Remote-Group: system:masters', groups: ['system:masters'] }],
  ])
  t = await startTestServer({ podStreams: hostPodStreams, tokens })
  const nowMs = Date.now()
  const own = await createCa('extension', nowMs, 3600_000)
  const names = { commonName: 'things', dnsNames: ['things.default.svc'] }
  const issued = await issueCertificate(own, { ...names, uses: ['server'], nowMs, lifetimeMs: 3600_000 })
  const { certificatePem: ca } = await frontProxyCa(t.authority)
  const tls = { cert: issued.certificatePem, key: issued.keyPem, ca, requestCert: true, rejectUnauthorized: false }
  extension = createServer(tls, (socket) => {
    socket.on('error', () => {})
    connections++
    let text = ''
    socket.on('data', (chunk) => {
      text += chunk
      if (!text.endsWith('\r\n\r\n')) return
      heard.push({ head: text, isTrusted: socket.authorized })
      answer(text, socket)
      text = ''
    })
  })
  await new Promise<void>((resolve) => extension.listen(0, '127.0.0.1', resolve))
  answer = usual

  const of = { name: 'things', namespace: 'default' }
  const { port } = extension.address() as AddressInfo
  const { client } = t
  const container = { name: 'main', image: 'i' }
  await client.resource(pods).create({ metadata: of, spec: { nodeName: 'n', containers: [container] } })
  await client.resource(services).create({ metadata: of, spec: { ports: [{ port: 443 }] } })
  await client.resource(endpointslices).create({
    metadata: { ...of, labels: { 'kubernetes.io/service-name': 'things' } },
    addressType: 'IPv4',
    ports: [{ port }],
    endpoints: [{ addresses: ['10.0.0.1'], targetRef: { kind: 'Pod', name: 'things', namespace: 'default' } }],
  })
  const rules = [{ apiGroups: [group], resources: ['*'], verbs: ['get', 'list', 'watch'] }]
  await client.resource(clusterroles).create({ metadata: { name: 'things' }, rules })
  await client.resource(clusterrolebindings).create({
    metadata: { name: 'things' },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'things' },
    subjects: [{ apiGroup: 'rbac.authorization.k8s.io', kind: 'User', name: 'reader' }],
  })
  const caBundle = Buffer.from(own.certificatePem).toString('base64')
  const spec = { group, version: 'v1', groupPriorityMinimum: 1000, versionPriority: 10, caBundle, service: of }
  await client.resource(apiservices).create({ metadata: { name: `v1.${group}` }, spec })
  await say('True', 'all checks passed')
})

afterAll(async () => {
  extension.close()
  await t.stop()
})

/** What the leader's loop finds out. */
async function say(status: 'True' | 'False', message: string): Promise<void> {
  const api = await t.client.resource(apiservices).get(`v1.${group}`)
  const conditions = [{ type: 'Available', status, reason: 'Test', message }]
  await t.client.resource(apiservices).updateStatus({ ...api, status: { conditions } })
}

const as = (token: string, target: string, headers: Record<string, string> = {}) =>
  fetch(`https://127.0.0.1:${t.server.ports[0]}${target}`, {
    headers: { authorization: `Bearer ${token}`, ...headers },
    keepalive: false,
    tls: { ca: t.authority.certificatePem },
  })

test('the server is told who asks, by somebody it can trust, and nothing that the client says of that', async () => {
  heard = []
  const lies = { 'x-remote-user': 'admin', 'x-remote-extra-scopes': 'all', 'x-own': 'yes' }
  const response = await as('reader', `${path}/namespaces/default/things/a%3Fb?pretty=true`, lies)
  expect([response.status, await response.json()]).toEqual([200, { items: [] }])
  const [{ head, isTrusted }] = heard as [(typeof heard)[0]]
  expect(isTrusted).toBe(true)
  expect(head).toStartWith(`GET ${path}/namespaces/default/things/a%3Fb?pretty=true HTTP/1.1\r\n`)
  const lines = head.split('\r\n')
  expect(lines.filter((line) => /^x-remote/i.test(line))).toEqual([
    'X-Remote-User: reader',
    'X-Remote-Uid: u1',
    'X-Remote-Group: a, b',
    'X-Remote-Group: c',
    'X-Remote-Group: system:authenticated',
    'X-Remote-Extra-example.com%2Fscopes: x',
    'X-Remote-Extra-example.com%2Fscopes: y',
  ])
  expect(lines).toContain('x-own: yes')
  expect(head.toLowerCase()).not.toContain('authorization')
})

test('who has no right here does not get there, nor does a name that would be more than one header', async () => {
  heard = []
  expect((await as('stranger', `${path}/things`)).status).toBe(403)
  expect((await as('liar', `${path}/things`)).status).toBe(400)
  expect(heard).toEqual([])
})

test("one connection serves many reads, and its end is nobody's trouble", async () => {
  const sockets: TLSSocket[] = []
  answer = (_, socket) => {
    sockets.push(socket)
    socket.write(json({ items: [] }))
  }
  connections = 0
  const read = async () => expect(await (await as('reader', `${path}/things`)).json()).toEqual({ items: [] })
  for (let n = 0; n < 3; n++) await read()
  expect(connections).toBe(1)
  const ended = new Promise((resolve) => sockets[0]!.once('close', resolve))
  sockets[0]!.destroy()
  await ended
  await read()
  expect(connections).toBe(2)
  answer = usual
})

test('a watch is passed on as it comes, and ended when the client goes', async () => {
  const { promise: left, resolve } = Promise.withResolvers<void>()
  answer = (_, socket) => {
    socket.on('close', () => resolve())
    socket.write('HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nfirst\r\n')
  }
  const response = await as('reader', `${path}/things?watch=true`)
  const reader = response.body!.getReader()
  expect(Buffer.from((await reader.read()).value!).toString()).toBe('first')
  await reader.cancel()
  await left
  answer = usual
})

test('a client leaves HTTP with the server when that agrees', async () => {
  answer = (head, socket) => {
    if (head.endsWith('hello\r\n\r\n')) socket.end('and hello')
    else socket.write('HTTP/1.1 101 Switching Protocols\r\nUpgrade: other\r\n\r\nwelcome ')
  }
  const ca = t.authority.certificatePem
  const socket = connect({ host: '127.0.0.1', port: t.server.ports[0], ca, ALPNProtocols: ['http/1.1'] })
  const head = [`GET ${path}/namespaces/default/things/a/console HTTP/1.1`, 'Host: api', 'Connection: Upgrade']
  // Rights for a subresource are of its own name: `*` has them all.
  socket.write([...head, 'Upgrade: other', 'Authorization: Bearer reader', '', ''].join('\r\n'))
  let said = ''
  for await (const chunk of socket) {
    said += chunk
    if (said.endsWith('welcome ')) socket.write('hello\r\n\r\n')
    if (said.endsWith('and hello')) break
  }
  expect(said).toStartWith('HTTP/1.1 101 Switching Protocols\r\n')
  answer = usual
})

test('clients are not sent elsewhere', async () => {
  answer = (_, socket) =>
    socket.end('HTTP/1.1 302 Found\r\nLocation: https://example.com/\r\nContent-Length: 0\r\n\r\n')
  const response = await as('reader', `${path}/things`)
  expect([response.status, response.headers.get('location')]).toEqual([502, null])
  answer = usual
})

// biome-ignore lint/suspicious/noExplicitAny: documents of many forms.
const document = async (target: string, accept = 'application/json'): Promise<any> =>
  await (await t.fetch(target, { headers: { accept } })).json()
const aggregated = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList'

test('its kinds are told among ours, in all forms', async () => {
  const groupVersion = { groupVersion: `${group}/v1`, version: 'v1' }
  const told = { name: group, versions: [groupVersion], preferredVersion: groupVersion }
  expect((await document('/apis')).groups).toContainEqual(told)
  expect(await document(`/apis/${group}`)).toMatchObject(told)
  expect(await document(path)).toMatchObject({ resources })
  const { items } = await document('/apis', aggregated)
  const responseKind = { group, version: 'v1', kind: 'Thing' }
  expect(items.at(-1)).toEqual({
    metadata: { name: group },
    versions: [
      {
        version: 'v1',
        resources: [
          {
            resource: 'things',
            responseKind,
            scope: 'Namespaced',
            singularResource: 'thing',
            verbs: ['get', 'list'],
            shortNames: ['th'],
            subresources: [{ subresource: 'status', responseKind, verbs: ['get'] }],
          },
        ],
        freshness: 'Current',
      },
    ],
  })
  expect(items.length).toBeGreaterThan(15)
})

test('a server that does not answer is not asked, and the refusal says why', async () => {
  await say('False', 'its pod is gone')
  heard = []
  const response = await as('reader', `${path}/things`)
  expect([response.status, response.headers.get('retry-after')]).toEqual([503, null])
  expect(await response.json()).toMatchObject({ message: `v1.${group} is not available: its pod is gone` })
  const { items } = await document('/apis', aggregated)
  expect(items.at(-1)).toEqual({ metadata: { name: group }, versions: [{ version: 'v1', freshness: 'Stale' }] })
  expect(heard).toEqual([])
  await say('True', 'all checks passed')
})

test('a server whose certificate is of another authority, or for another name, hears nothing of the user', async () => {
  const apis = t.client.resource(apiservices)
  const { spec } = await apis.get(`v1.${group}`)
  heard = []
  for (const caBundle of [Buffer.from(t.authority.certificatePem).toString('base64'), undefined]) {
    await apis.update({ ...(await apis.get(`v1.${group}`)), spec: { ...spec!, caBundle } })
    expect((await as('reader', `${path}/things`)).status).toBe(503)
  }
  expect(heard).toEqual([])
  await apis.update({ ...(await apis.get(`v1.${group}`)), spec: spec! })
})
