/** ingress-nginx's features on the real HAProxy. test/ingress/nginx.long.ts compares many more requests with nginx. */
import { afterAll, beforeAll, expect, test } from 'bun:test'
import { existsSync, readFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { namespaces } from '../../../../../api/schema/generated/resources.ts'
import { output } from '../../../../../test/lab/command.ts'
import { until } from '../../../../../test/lab/until.ts'
import { accessLogPath } from '../haproxy/paths.ts'
import { type IngressSketch, nodeAddress, otherAddress, ProxyLab } from '../test/proxy-lab.ts'

let lab: ProxyLab
let guard: Bun.Server<undefined>
let ofNode: Bun.Server<undefined>
let tlsPod: string

const to = (service: string, annotations = {}, path = '/'): IngressSketch => ({
  paths: [[path, 'ImplementationSpecific', service]],
  annotations,
})
const file = (name: string) => join(lab.directory, name)
const as = (name: string) => ['--cert', file(`${name}.crt`), '--key', file(`${name}.key`)]
const all = (...hosts: string[]) => Promise.all(hosts.map((host) => lab.who(`http://${host}.test/`, '-b', 'good=1')))
const syntax = `a' "b" %[env(HOME)] #c \\x0d if`

beforeAll(async () => {
  lab = new ProxyLab()
  await lab.open()
  const fetch = ({ headers, url }: Request) =>
    new Response('page', {
      status: Number(headers.get('x-code') ?? (headers.get('cookie') === 'good=1' ? 200 : 401)),
      headers: { 'remote-user': 'ann', 'x-large': url.endsWith('large') ? 'x'.repeat(50_000) : '' },
    })
  guard = lab.other.enter(() => Bun.serve({ hostname: otherAddress, port: 0, fetch }))
  ofNode = Bun.serve({ port: 0, fetch: () => Response.json({ pod: 'node' }) })
  for (const namespace of ['default', 'other'])
    await lab.service('guard', [`${otherAddress}:${guard.port}`], { metadata: { namespace } })
  lab.dns.set('sso.example', [otherAddress]).set('node.example', [nodeAddress]).set('loop.example', ['127.0.0.1'])
  for (const [name, externalName, targetPort] of [
    ['own', 'one.default.svc.cluster.local.', 80],
    ['foreign', 'guard.other.svc', 80],
    ['node', 'node.example', ofNode.port],
    ['loop', 'loop.example', ofNode.port],
    ['cycle', 'cycle.default.svc', 80],
  ] as const)
    await lab.service(name, [], { spec: { type: 'ExternalName', externalName, ports: [{ port: 80, targetPort }] } })
  for (const name of ['ca', 'rival']) await lab.secret(name, { 'ca.crt': (await lab.certificate(name))['tls.crt'] })
  await lab.secret('damaged', {
    'ca.crt': readFileSync(file('ca.crt'), 'utf8'),
    'ca.crl': '-----BEGIN X509 CRL-----\nAAAA\n-----END X509 CRL-----',
  })
  const ann = await lab.certificate('ann', undefined, 'ca')
  await lab.secret('ann', { ...ann, 'ca.crt': readFileSync(file('ca.crt'), 'utf8') })
  tlsPod = lab.pod('tls', { cert: ann['tls.crt'], key: ann['tls.key'] })
  for (const name of ['late', 'empty']) await lab.service(name, [])
  await lab.service('pair', [lab.pod('a'), lab.pod('b')])
  await lab.secret('users', {
    auth: `old:$9$x\nann:${await output(['openssl', 'passwd', '-6', '-salt', 'rounds=1000$ab', 'secret'])}`,
  })
  await lab.configMap('default/text', { 'X-Text': syntax })
  await lab.configMap('kube-system/skein-ingress', {
    'use-forwarded-headers': 'true',
    'proxy-real-ip-cidr': otherAddress,
    'use-gzip': 'true',
  })
  const verified = { 'backend-protocol': 'HTTPS', 'proxy-ssl-verify': 'on', 'proxy-ssl-secret': 'default/ann' }
  const sketches: Record<string, IngressSketch> = {
    plain: to('one'),
    wiki: to('one', { 'rewrite-target': '/index.php?title=$1' }, '/(.*)'),
    admin: { ...to('one', { 'allowlist-source-range': '192.0.2.1' }, '/admin'), host: 'wiki.test' },
    sso: to('one', {
      'auth-url': 'http://guard.default.svc/',
      'auth-signin': 'https://login.test/',
      'auth-response-headers': 'Remote-User,Remote-Groups',
    }),
    recipe: to('one', {
      'auth-url': 'http://guard.default.svc/',
      'configuration-snippet': `auth_request_set $user $upstream_http_remote_user;
        proxy_set_header X-Web-User $user;
        if ($host = a) { more_clear_input_headers X-Web-Role; }
        proxy_set_header X-Web-Trace $http_x_web_trace;
        proxy_set_header Host $unknown;`,
    }),
    cleared: to('one', { 'configuration-snippet': 'proxy_set_header X-Web-User ""; proxy_set_header X-Web-Role "";' }),
    six: to('one', { 'allowlist-source-range': '::/0' }),
    commas: to('one', { 'allowlist-source-range': ' , ' }),
    typo: to('one'),
    unclosed: {
      ...to('one', { 'use-regex': 'true', 'allowlist-source-range': '192.0.2.1' }, '/admin(/|$'),
      host: 'typo.test',
    },
    down: to('one', { 'auth-url': 'http://empty.default.svc/' }),
    recursive: to('one', { 'auth-url': 'https://$host/auth' }),
    shared: to('one', { 'auth-url': 'http://guard.other.svc/' }),
    login: { ...to('guard'), namespace: 'other' },
    hosted: to('one', { 'auth-url': 'https://login.test/' }),
    outside: to('one', { 'auth-url': `http://sso.example:${guard.port}/` }),
    ...Object.fromEntries(['own', 'foreign', 'node', 'loop', 'cycle'].map((name) => [name, to(name)])),
    ...Object.fromEntries(['ca', 'rival', 'damaged'].map((name) => [name, to('one', { 'auth-tls-secret': name })])),
    verified: to('late', { ...verified, 'proxy-ssl-name': 'ann' }),
    misnamed: to('late', { ...verified, 'proxy-ssl-name': 'ben' }),
    standby: to('empty', { 'default-backend': 'two' }),
    errors: to('guard', { 'default-backend': 'two', 'custom-http-errors': '401' }),
    large: to('guard', { 'proxy-buffer-size': '128k' }),
    small: to('one', { 'proxy-body-size': '1k', 'enable-access-log': 'true' }),
    rate: to('one', { 'limit-rpm': '1', 'limit-burst-multiplier': '1', 'limit-whitelist': '192.0.2.9' }),
    single: to('one', { 'limit-connections': '1' }),
    hashed: to('pair', { 'upstream-hash-by': '$arg_user', 'mirror-target': 'http://two.default.svc$request_uri' }),
    basic: to('one', { 'auth-type': 'basic', 'auth-secret': 'users' }),
    text: to(
      'one',
      {
        'custom-headers': 'text',
        'x-forwarded-prefix': syntax,
        'rewrite-target': '/$1',
        'proxy-cookie-path': syntax,
        'upstream-hash-by': syntax,
        'proxy-redirect-from': syntax,
        'proxy-redirect-to': syntax,
      },
      `/([^'",) #]*)`,
    ),
  }
  await Promise.all(Object.entries(sketches).map(([name, sketch]) => lab.ingress(name, sketch)))
}, 300_000)

afterAll(() => {
  for (const server of [guard, ofNode]) void server?.stop(true)
  return lab.close()
})

test('URLs pass unchanged, rewrites encode their groups, and one rewrite makes all paths of a host ignore case', async () => {
  expect((await lab.ask('http://plain.test/%7Ea/..%2Fb')).path).toBe('/%7Ea/..%2Fb')
  expect((await lab.ask('http://wiki.test/a&b%0d?c')).path).toBe('/index.php?title=a%26b%0D&c')
  expect(await lab.who('http://wiki.test/ADMIN')).toBe(403)
})

test("users' text stays text", async () => {
  const { path, headers, answered } = await lab.ask('http://text.test/a,b')
  expect([path, headers?.['x-forwarded-prefix'], answered.get('x-text')]).toEqual(['/a', syntax, syntax])
  expect(lab.watch.proxy!.warnings.filter(({ code }) => code !== 'ingress-route-closed')).toEqual([])
})

test('header names have capitals, a response head can be large, and responses are compressed', async () => {
  const socket = connect(80, nodeAddress)
  socket.write('GET / HTTP/1.0\r\nhost: text.test\r\n\r\n')
  expect((await socket.toArray()).join('')).toMatch(/Content-Length:.*X-Text:/s)
  expect(await lab.who('http://large.test/large', '-b', 'good=1')).toBe(200)
  expect((await lab.ask('http://small.test/', '--compressed')).answered.get('content-encoding')).toBe('gzip')
})

test("forward authentication replaces the client's identity headers, and fails closed", async () => {
  const { headers } = await lab.ask(
    'http://sso.test/',
    '-b',
    'good=1',
    '-H',
    'remote_user: root',
    '-H',
    'remote-groups: admins',
  )
  expect(Object.entries(headers!).filter(([name]) => name.startsWith('remote'))).toEqual([['remote-user', 'ann']])
  expect((await lab.ask('http://sso.test/a')).answered.get('location')).toBe(
    'https://login.test/?rd=http://sso.test%2Fa',
  )
  expect(await all('down', 'recursive')).toEqual([500, 500])
})

test.each(['recipe', 'cleared'])('a client cannot supply the headers that the snippet "%s" replaces', async (name) => {
  const flags = ['x-web-user', 'x-web_user', 'x-web-role', 'x-web-trace'].flatMap((one) => ['-H', `${one}: root`])
  const { headers } = await lab.ask(`http://${name}.test/`, '-b', 'good=1', ...flags)
  expect(Object.keys(headers!).filter((one) => one.includes('web'))).toEqual(['x-web-trace'])
  expect(headers!.host).toBe(`${name}.test`)
})

test("a client cannot supply its certificate's subject with underscores", async () => {
  const { headers } = await lab.ask('https://ca.test/', ...as('ann'), '-H', 'ssl_client-subject_dn: CN=root')
  expect(Object.entries(headers!).filter(([name]) => name.includes('subject'))).toEqual([
    ['ssl-client-subject-dn', 'CN=ann'],
  ])
})

test('an allow list of only commas closes the site', async () => {
  expect(await lab.who('http://commas.test/')).toBe(503)
})

test('the range ::/0 holds no IPv4 client', async () => {
  expect(await lab.who('http://six.test/')).toBe(403)
  expect(await lab.who('http://six.test/', '-H', 'x-forwarded-for: 2001:db8::1')).toBe('one')
})

test('a protected path with an invalid pattern is not served by another Ingress', async () => {
  expect(await lab.who('http://typo.test/admin')).toBe(503)
})

test('a client certificate counts only for the hosts of its CA', async () => {
  const answers = [as('ann'), [], as('rival')].map((flags) => lab.who('https://ca.test/', ...flags))
  expect(await Promise.all(answers)).toEqual(['one', 400, 400])
  expect(await lab.who('https://rival.test/', ...as('rival'), '-H', 'host: ca.test')).toBe(421)
  expect(await lab.who('https://damaged.test/', ...as('ann'))).toBe(503)
})

test("a pod's certificate is verified, also if the pod comes after the route", async () => {
  lab.setEndpoints('default/late', [tlsPod])
  await lab.answers('tls', 'http://verified.test/')
  expect(await lab.who('http://misnamed.test/', '-m', '0.5')).not.toBe('tls')
  expect(lab.complaints).toEqual([])
})

test('a body without a length is limited, a WebSocket is not, and the access log leaves out the query', async () => {
  for (const url of ['http://small.test/up?token=hush', 'https://small.test/']) {
    const send = (size: number) => lab.who(url, '-H', 'transfer-encoding: chunked', '-d', 'x'.repeat(size))
    expect([await send(1024), await send(1025)]).toEqual(['one', 413])
  }
  const socket = await lab.webSocket('small.test')
  expect(await socket.echoes('x'.repeat(5000))).toBe(true)
  socket.close()
  const path = accessLogPath(lab.options.directory.network)
  await until('the refusal is logged', () => existsSync(path) && readFileSync(path, 'utf8').includes(':413'))
  const lines = readFileSync(path, 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
  expect(lines.find(({ status }) => status === 413)).toMatchObject({
    client: otherAddress,
    method: 'POST',
    path: '/up',
  })
  expect(lines.filter(({ host }) => host !== 'small.test')).toEqual([])
  await lab.who('http://small.test:443/')
  await lab.who('http://small.test/', '-H', 'bad name: 1')
  await until('the malformed request is logged', () => readFileSync(path, 'utf8').includes('"status":400'))
  for (const line of readFileSync(path, 'utf8').trim().split('\n')) expect(JSON.parse(line).client).toBeString()
})

test('limits count each client behind a trusted proxy', async () => {
  const answers = []
  for (const client of [1, 1, 1, 2, 9, 9, 9])
    answers.push(await lab.who('http://rate.test/', '-H', `x-forwarded-for: 192.0.2.${client}`))
  expect(answers).toEqual(['one', 'one', 503, 'one', 'one', 'one', 'one'])
  const socket = await lab.webSocket('single.test')
  const second = ['http://single.test/', '-H', 'x-forwarded-for: 127.0.0.1'] as const
  expect(await lab.who(...second)).toBe(503)
  socket.close()
  await lab.answers('one', ...second)
})

test("an Ingress for Traefik takes Traefik's headers from a trusted proxy", async () => {
  await lab.ingress('behind', { annotations: { 'traefik.ingress.kubernetes.io/router.entrypoints': 'web' } })
  const { headers } = await lab.ask('http://behind.test/', '-H', 'x-forwarded-prefix: /shop')
  expect(headers!['x-forwarded-prefix']).toBe('/shop')
})

test('hashing keeps a key with its pod, and a mirror gets a copy', async () => {
  expect(await lab.who('http://hashed.test/?user=1')).toBe(await lab.who('http://hashed.test/?user=1'))
  await until('it is mirrored', () => lab.seen.some(({ headers }) => headers.host === 'two.default.svc'))
})

test('a SHA-512 password works beside an unreadable line', async () => {
  expect(
    await Promise.all(['ann:secret', 'ann:', 'old:x'].map((user) => lab.who('http://basic.test/', '-u', user))),
  ).toEqual(['one', 401, 401])
})

test('a default backend serves error pages, and stands in while a Service has no endpoints', async () => {
  expect((await lab.ask('http://errors.test/')).headers?.['x-code']).toBe('401')
  expect(await all('standby')).toEqual(['two'])
  lab.setEndpoints('default/empty', [lab.pod('back')])
  await lab.answers('back', 'http://standby.test/')
})

test("other namespaces, outside hosts and the node need an administrator's permission", async () => {
  const grant = (annotations: object) =>
    lab.client.resource(namespaces).patch('default', { metadata: { annotations } }, { type: 'merge' })
  expect(await all('own', 'shared', 'hosted', 'outside', 'foreign', 'node', 'cycle')).toEqual([
    'one',
    503,
    503,
    503,
    503,
    503,
    503,
  ])
  await grant({ 'skein.local/ingress-destinations': 'other/guard, other/login.test, *.example' })
  await lab.answers('one', 'http://outside.test/', '-b', 'good=1')
  expect(await all('shared', 'hosted', 'foreign', 'node')).toEqual(['one', 'one', 200, 503])
  await grant({ 'skein.local/allowed-addresses': '0.0.0.0/0' })
  await lab.answers('node', 'http://node.test/')
  expect(await all('loop')).toEqual([503])
})
