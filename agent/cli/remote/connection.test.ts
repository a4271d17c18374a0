import { afterAll, expect, test } from 'bun:test'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createCa, issueCertificate } from '../../../mesh/identity/certificate.ts'
import { CommandError } from '../../framework/command.ts'
import { splice } from '../../network/splice.ts'
import { connectToCluster } from './connection.ts'

const folder = mkdtempSync(join(tmpdir(), 'skein-remote-'))
const [nowMs, lifetimeMs] = [Date.now(), 3600_000]
const [ca, otherCa] = [await createCa('ca', nowMs, lifetimeMs), await createCa('other', nowMs, lifetimeMs)]
const own = await issueCertificate(ca, {
  commonName: 'api',
  dnsNames: ['api.test'],
  uses: ['server', 'client'],
  nowMs,
  lifetimeMs,
})
let stream: ReadableStreamDefaultController
const server = Bun.serve({
  hostname: '127.0.0.1',
  port: 0,
  tls: { cert: own.certificatePem, key: own.keyPem },
  async fetch(request) {
    const { pathname: path } = new URL(request.url)
    if (path !== '/stream')
      return Response.json(
        { ...request.headers.toJSON(), path, body: await request.text() },
        { status: path === '/401' ? 401 : 200 },
      )
    return new Response(
      new ReadableStream({
        start(controller) {
          stream = controller
          stream.enqueue('first')
        },
      }),
    )
  },
})
afterAll(async () => {
  await server.stop(true)
  rmSync(folder, { recursive: true })
})

function save(name: string, content: string | object): string {
  writeFileSync(join(folder, name), typeof content === 'string' ? content : JSON.stringify(content), { mode: 0o700 })
  return join(folder, name)
}

function kubeconfigWith(cluster: object = {}, user: object = { token: 'secret' }, more: object = {}): string {
  save('ca.pem', ca.certificatePem)
  return save('config', {
    'current-context': 'a',
    contexts: [{ name: 'a', context: { cluster: 'a', user: 'a', namespace: 'shop' } }],
    clusters: [
      {
        name: 'a',
        cluster: { server: server.url, 'certificate-authority': 'ca.pem', 'tls-server-name': 'api.test', ...cluster },
      },
    ],
    users: [{ name: 'a', user }],
    ...more,
  })
}

const get = async (kubeconfig: string, timeoutMs?: number) =>
  (await (await connectToCluster({ kubeconfig }, {}, timeoutMs)).fetch('/x')).json()
const apiVersion = 'client.authentication.k8s.io/v1'

async function listen(accept: (socket: Socket) => void): Promise<Disposable & { host: string }> {
  const listener = createServer((socket) => accept(socket.on('error', () => {}))).listen(0, '127.0.0.1')
  await once(listener, 'listening')
  return { host: `127.0.0.1:${(listener.address() as AddressInfo).port}`, [Symbol.dispose]: () => listener.close() }
}

test('files are merged, and the first definition of a name wins', async () => {
  save('token', 'from-file\n')
  const first = save('first', { users: [{ name: 'a', user: { tokenFile: 'token', as: 'bob', 'as-groups': ['x'] } }] })
  const KUBECONFIG = [first, '', join(folder, 'missing'), kubeconfigWith({ server: `${server.url}prefix/` })].join(':')
  const connection = await connectToCluster({}, { KUBECONFIG })
  expect(connection.namespace).toBe('shop')
  expect(await (await connection.fetch('/x', { method: 'POST', body: 'é' })).json()).toMatchObject({
    authorization: 'Bearer from-file',
    'impersonate-user': 'bob',
    'impersonate-group': 'x',
    path: '/prefix/x',
    body: 'é',
  })
})

test('an exec plugin runs once, and again after its token is refused', async () => {
  save('plugin', `#!/bin/sh\necho run >>"$0.log"\necho '{"apiVersion":"${apiVersion}","status":{"token":"'$1$B'"}}'`)
  const exec = { apiVersion, command: './plugin', args: ['a'], env: [{ name: 'B', value: 'b' }] }
  const connection = await connectToCluster({ kubeconfig: kubeconfigWith({}, { exec }) }, {})
  for (const path of ['/x', '/401', '/x', '/x'])
    expect(await (await connection.fetch(path)).json()).toMatchObject({ authorization: 'Bearer ab' })
  expect(readFileSync(join(folder, 'plugin.log'), 'utf8')).toBe('run\nrun\n')
})

test('a response through a proxy outlives the deadline for connecting, and a cut is an error', async () => {
  let proxied: Socket | undefined
  using proxy = await listen(async (socket) => {
    proxied = socket
    await once(socket, 'data')
    socket.write('HTTP/1.1 200 OK\r\n\r\n')
    splice(socket, connect(server.port!, '127.0.0.1'))
  })
  const connection = await connectToCluster(
    { kubeconfig: kubeconfigWith({ 'proxy-url': `http://${proxy.host}` }) },
    {},
    2000,
  )
  const reader = (await connection.fetch('/stream')).body!.getReader()
  await reader.read()
  await Bun.sleep(2000)
  stream.enqueue('second')
  expect(String((await reader.read()).value)).toBe('second')
  proxied!.destroy()
  expect(await reader.read().catch(String)).toContain('was lost')
})

test('a server that never completes the handshake times out', async () => {
  using silent = await listen((socket) => socket.resume())
  expect(await get(kubeconfigWith({ server: silent.host }), 50).catch(String)).toContain('timed out')
})

test("a profile's extension applies only to its own user", async () => {
  const user = { 'client-certificate-data': btoa(own.certificatePem), 'client-key-data': btoa(own.keyPem) }
  const open = (extension: object) =>
    connectToCluster(
      {
        kubeconfig: kubeconfigWith({ server: 'https://127.0.0.1' }, user, {
          extensions: [{ name: 'skein-connect', extension }],
        }),
      },
      {},
    )
  expect((await open({ fingerprint: 'another' })).name).toBe('a (https://127.0.0.1)')
  expect(await open({ format: 2 }).catch(String)).toContain('a later release')
})

test.each<[string, object, object]>([
  ['for another name', { 'tls-server-name': null }, {}],
  ['is not trusted', { 'certificate-authority': null, 'certificate-authority-data': btoa(otherCa.certificatePem) }, {}],
  ['remove one', { 'insecure-skip-tls-verify': true }, {}],
  ['expected true or false', { 'insecure-skip-tls-verify': 'false' }, {}],
  ['SOCKS', { 'proxy-url': 'socks5://a:secret@127.0.0.1' }, {}],
  ['password is not supported', {}, { password: 'secret' }],
  ['line break', {}, { token: 'secret\nsecret' }],
  ['certificate and its key', {}, { 'client-key-data': 'secret' }],
  ['cannot be read', {}, { tokenFile: 'missing' }],
  ['get it here', {}, { exec: { apiVersion, command: './missing', installHint: 'get it here' } }],
  ['did not print', {}, { exec: { apiVersion, command: '/bin/echo', args: ['secret'] } }],
])('a bad kubeconfig is explained without its secrets: %s', async (expected, cluster, user) => {
  const error = await get(kubeconfigWith(cluster, user)).catch((error) => error)
  expect(error).toBeInstanceOf(CommandError)
  expect(String(error)).toContain(expected)
  expect(String(error)).not.toContain('secret')
})

test('after a key rotation, the old CA in the file of skein connect up is not used', async () => {
  const cluster = {
    server: server.url,
    'certificate-authority': save('old.pem', otherCa.certificatePem),
    extensions: [{ name: 'skein-connect', extension: {} }],
  }
  const KUBECONFIG = `${save('overrides', { clusters: [{ name: 'a', cluster }] })}:${kubeconfigWith()}`
  expect(await (await (await connectToCluster({}, { KUBECONFIG })).fetch('/x')).json()).toMatchObject({ path: '/x' })
})

test('what kubectl accepts gets a warning: a stray field, and a leftover key beside a token', async () => {
  const contexts = [{ name: 'a', context: { cluster: 'a', user: 'a', owner: 'me' } }]
  const kubeconfig = kubeconfigWith({}, { token: 'secret', 'client-key': 'deleted.key' }, { contexts })
  const warnings: string[] = []
  const connection = await connectToCluster({ kubeconfig, warn: (message) => warnings.push(message) }, {})
  expect(await (await connection.fetch('/x')).json()).toMatchObject({ authorization: 'Bearer secret' })
  expect(warnings).toEqual([expect.stringContaining('owner is ignored'), expect.stringContaining('key is ignored')])
})
