import { afterAll, beforeAll, expect, test } from 'bun:test'
import { once } from 'node:events'
import { readdirSync } from 'node:fs'
import { createSecureServer } from 'node:http2'
import { type AddressInfo, connect } from 'node:net'
import { connect as connectTls } from 'node:tls'
import { configmaps, ingressclasses, ingresses, nodes } from '../../../../api/schema/generated/resources.ts'
import { until, untilEqual } from '../../../../test/lab/until.ts'
import { linesOf } from '../../../../test/lab/warning-lines.ts'
import { entrySocket, programDirectory, proxyDirectory } from './haproxy/paths.ts'
import { endProxy } from './haproxy/processes.ts'
import { hasOurStatus } from './model/classes.ts'
import { ingressOf, nodeAddress, otherAddress, ProxyLab } from './test/proxy-lab.ts'

let lab: ProxyLab
beforeAll(() => {
  lab = new ProxyLab()
  return lab.open()
})
afterAll(() => lab.close())

const own = () => lab.client.resource(ingresses, 'default')
const addressesOf = async (name: string) => (await own().get(name)).status?.loadBalancer?.ingress

/** Asks for a host on a connection of 192.0.2.7 that was let through for first.test. */
async function published(host: string, port = 80): Promise<string> {
  const plain = connect(entrySocket(lab.options.directory.run, port))
  const header = Buffer.from('0d0a0d0a000d0a515549540a21110019c0000207000000000400005002000a', 'hex')
  await new Promise((resolve) => plain.write(Buffer.concat([header, Buffer.from('first.test')]), resolve))
  const socket =
    port === 80 ? plain : connectTls({ socket: plain, servername: 'first.test', rejectUnauthorized: false })
  socket.write(`GET / HTTP/1.0\r\nhost: ${host}\r\n\r\n`)
  return (await socket.toArray()).join('')
}

test("nothing runs for another controller's Ingress; the first of ours opens the ports, and the pod sees the client", async () => {
  await own().create(ingressOf('foreign', { className: 'nginx' }))
  expect(await lab.who('http://foreign.test/')).toBe(0)
  expect(lab.watch.proxy).toBeUndefined()
  await lab.ingress('first')
  expect(await addressesOf('first')).toEqual([{ ip: nodeAddress }])
  const { headers } = await lab.ask('http://FIRST.test./', '-H', 'x-forwarded-for: 192.0.2.1', '-H', 'forwarded: for=x')
  expect(headers).toMatchObject({
    'x-forwarded-for': otherAddress,
    'x-real-ip': otherAddress,
    'x-forwarded-proto': 'http',
  })
  expect(headers).not.toHaveProperty('forwarded')
  expect(await lab.who('http://foreign.test/')).toBe(404)
})

test('paths by their types, as pods will read them; a star for one label', async () => {
  await lab.ingress('paths', {
    host: '*.paths.test',
    paths: [
      ['/a', 'Prefix', 'one'],
      ['/a/b/', 'Prefix', 'two'],
      ['/a/e', 'Exact', 'two'],
      ['/s', 'ImplementationSpecific', 'two'],
      ['/ä x', 'Prefix', 'two'],
    ],
  })
  const expected = {
    '/a': 'one',
    '/a/': 'one',
    '/ab': 404,
    '/a/b': 'two',
    '/a/bc': 'one',
    '/a/b/c?d': 'two',
    '/a/e': 'two',
    '/a/e/': 'one',
    '/sx': 'two',
    '/%c3%A4%20x': 'two',
    '/a/x/../b': 'two',
    '/a/%62': 'two',
    '//a///b': 'two',
    '/a%2fb': 'two',
    '/a/%2e/b': 'two',
    '/a/x/..%2fb': 400,
    '/a/%00': 400,
    '/a/%zz': 400,
  }
  for (const [path, who] of Object.entries(expected))
    expect([path, await lab.who(`http://x.paths.test${path}`)]).toEqual([path, who])
  for (const host of ['paths.test', 'x.y.paths.test']) expect(await lab.who(`http://${host}/a`)).toBe(404)
})

test('TLS by SNI with HTTP/2; a renewed certificate; one that is bad costs only its host', async () => {
  const good = await lab.certificate('secure.test')
  await lab.secret('secure', { ...good, 'tls.crt': `\ufeff${good['tls.crt'].replaceAll('\n', '\r\n')}` })
  await lab.secret('unfit', { ...(await lab.certificate('unfit.test')), 'tls.key': good['tls.key'] })
  await lab.secret('weak', await lab.certificate('weak.test', 'rsa:512'))
  await Promise.all(['secure', 'unfit', 'weak'].map((name) => lab.ingress(name, { secretName: name })))
  const { text } = await lab.ask(
    'https://secure.test/',
    ...lab.trusting('secure.test'),
    '-o',
    '/dev/null',
    '-w',
    '\r\n\r\n%{http_version} %{http_code}',
  )
  expect(text).toBe('2 200')
  expect((await lab.ask('http://secure.test/a?b')).answered.get('location')).toBe('https://secure.test/a?b')
  expect(await lab.told('unfit', 'InvalidCertificateRef')).toContain('does not match its key')
  expect(await lab.told('weak', 'InvalidCertificateRef')).toContain('OpenSSL refuses')
  expect(await lab.who('https://unfit.test/')).toBe('one')
  await lab.secret('secure', await lab.certificate('secure.test'))
  await lab.answers('one', 'https://secure.test/', ...lab.trusting('secure.test'))
})

test("ACME's tokens are answered before redirects; a published connection is for its own host alone", async () => {
  await lab.client
    .resource(configmaps, 'kube-system')
    .create({ metadata: { name: 'skein-acme-challenges' }, data: { abc: 'abc.def' } })
  await untilEqual(
    'the answer',
    async () => (await lab.ask('http://secure.test/.well-known/acme-challenge/abc')).text,
    'abc.def',
  )
  expect(await lab.who('http://first.test/.well-known/acme-challenge/other')).toBe('one')
  expect(await published('first.test')).toContain('"x-real-ip":"192.0.2.7"')
  expect(await published('secure.test')).toContain(' 421 ')
})

test('a route to nothing, two routes for one path or host, and a way to the node itself are each told in a sentence', async () => {
  using ofNode = Bun.serve({ port: 0, fetch: () => Response.json({ pod: 'the node' }) })
  await lab.service('inward', [`${nodeAddress}:${ofNode.port}`, `127.0.0.1:${ofNode.port}`])
  await lab.service('named', [], { spec: { type: 'ExternalName', externalName: 'localhost' } })
  await lab.service('one', [lab.pod('guest')], { metadata: { namespace: 'other' } })
  await Promise.all([
    ...['missing', 'inward', 'named'].map((name) => lab.ingress(name, { paths: [['/', 'Prefix', name]] })),
    lab.ingress('second', {
      host: 'first.test',
      paths: [
        ['/', 'Prefix', 'two'],
        ['/more', 'Prefix', 'two'],
      ],
    }),
    lab.ingress('guest', { namespace: 'other', host: 'first.test', paths: [['/login', 'Prefix', 'one']] }),
  ])
  expect(await lab.told('missing', 'BackendNotFound')).toBe(
    'the Service default/missing does not exist: create it, or name another',
  )
  expect(await lab.told('inward', 'EndpointNotAllowed')).toContain('is ignored')
  expect(await lab.told('named', 'BackendNotFound')).toContain('ExternalName')
  for (const name of ['missing', 'inward', 'named']) expect(await lab.who(`http://${name}.test/`)).toBe(503)
  expect(await lab.told('second', 'PathConflict')).toContain('served by Ingress default/first already')
  expect(await lab.told('guest', 'HostConflict')).toContain('belongs to the older Ingress default/first')
  expect(await Promise.all(['', 'more', 'login'].map((path) => lab.who(`http://first.test/${path}`)))).toEqual([
    'one',
    'two',
    'one',
  ])
  await own().patch('first', { metadata: { annotations: { 'skein.local/share-host': 'other' } } }, { type: 'merge' })
  await lab.answers('guest', 'http://first.test/login')
  await lab.service('missing', [lab.pod('late')])
  await lab.answers('late', 'http://missing.test/')
})

test('annotations: rewrites, redirects, timeouts, addresses; what does nothing is named', async () => {
  await Promise.all([
    lab.ingress('rewrite', {
      paths: [
        ['/app(/|$)(.*)', 'ImplementationSpecific', 'one'],
        ['/(a+)+$', 'ImplementationSpecific', 'two'],
      ],
      annotations: {
        'rewrite-target': '/$2',
        'app-root': '/app',
        'proxy-read-timeout': '3600s',
        'server-snippet': 'x',
        'proxy-body-size': 'big',
      },
    }),
    lab.ingress('hasty', { annotations: { 'proxy-read-timeout': '1' } }),
    lab.ingress('moved', { annotations: { 'permanent-redirect': 'https://new.test$request_uri' } }),
    lab.ingress('near', {
      annotations: { 'whitelist-source-range': '192.0.2.1, 10.77.0.0/24', 'enable-cors': 'True' },
    }),
    lab.ingress('far', { annotations: { 'whitelist-source-range': '192.0.2.0/24' } }),
    lab.ingress('forced', { annotations: { 'traefik.ingress.kubernetes.io/router.entrypoints': 'websecure' } }),
  ])
  expect((await lab.ask('http://rewrite.test/APP/x/y?z')).path).toBe('/x/y?z')
  expect((await lab.ask('http://rewrite.test/')).answered.get('location')).toBe('/app')
  expect(await lab.who(`http://rewrite.test/${'a'.repeat(200)}b`)).toBe(404)
  expect(await lab.told('rewrite', 'IgnoredAnnotations')).toEndWith(': nginx.ingress.kubernetes.io/server-snippet')
  expect(await lab.told('rewrite', 'BadAnnotation')).toContain('"big" is not a size')
  expect((await lab.ask('http://moved.test/a?b')).answered.get('location')).toBe('https://new.test/a?b')
  const { answered } = await lab.ask('http://near.test/', '-H', 'origin: https://x.test')
  expect(['origin', 'credentials'].map((name) => answered.get(`access-control-allow-${name}`))).toEqual(['*', 'true'])
  const urls = ['hasty.test/silent', 'near.test', 'far.test', 'forced.test']
  expect(await Promise.all(urls.map((url) => lab.who(`http://${url}`)))).toEqual([504, 'one', 403, 308])
})

test('no value of an annotation or path keeps other routes from being served', async () => {
  const keys = [
    'rewrite-target',
    'app-root',
    'upstream-vhost',
    'x-forwarded-prefix',
    'permanent-redirect',
    'proxy-body-size',
    'proxy-read-timeout',
    'proxy-connect-timeout',
    'session-cookie-name',
    'session-cookie-path',
    'session-cookie-max-age',
    'cors-allow-origin',
    'cors-allow-methods',
    'cors-allow-headers',
    'cors-expose-headers',
    'cors-max-age',
  ]
  const values = [
    '',
    '0',
    'if',
    '9'.repeat(400),
    '*'.repeat(4096),
    '*'.repeat(253),
    '/'.repeat(1024),
    'a\nb',
    '/\\ "\'#%[$9ä',
    '$request_uri',
  ]
  // HAProxy quotes a pattern that it refuses: this one reads like a complaint about each of its first lines.
  const quoting = `/( cannot bind ${Array.from({ length: 60 }, (_, line) => `haproxy.cfg:${line}`).join(' ')}`
  const odd = values.map((value, index) =>
    lab.ingress(`odd${index}`, {
      paths: ['/(.*)', index % 2 ? quoting : `/x${value}`].map((path) => [path, 'ImplementationSpecific', 'one']),
      annotations: {
        affinity: 'cookie',
        'enable-cors': 'true',
        ...Object.fromEntries(keys.map((key) => [key, value])),
      },
    }),
  )
  const huge = lab.ingress('huge', {
    paths: Array.from({ length: 200 }, (_, index) => [`/${index}`, 'Prefix', 'one']),
    annotations: { 'denylist-source-range': Array.from({ length: 1000 }, (_, index) => `2001:db8::${index}`).join() },
  })
  await Promise.all([...odd, huge])
  expect(await lab.told('huge', 'UnsupportedValue')).toContain('too large')
  expect(linesOf(lab.watch.proxy!.warnings)).toEqual([])
  expect(await lab.who('http://first.test/')).toBe('one')
  for (const index of values.keys()) await own().delete(`odd${index}`)
})

test('a body that is announced as larger than its limit is refused', async () => {
  await lab.ingress('small', { annotations: { 'proxy-body-size': '100K' } })
  expect((await lab.ask('http://small.test/', '-d', 'x'.repeat(102_400))).bodyBytes).toBe(102_400)
  expect((await lab.ask('http://small.test/', '-d', 'x', '-H', 'content-length: 102401')).status).toBe(413)
})

test('passwords as htpasswd writes them; a protection that cannot be had closes the route', async () => {
  const md5 = (scheme: string) =>
    Bun.spawnSync(['openssl', 'passwd', scheme, 'sésame: open, says the guest']).stdout.toString().trim()
  const password = 'sésame: open, says the guest'
  const bcrypt = Bun.password.hashSync(password, { algorithm: 'bcrypt', cost: 4 }).replace('$2b', '$2y')
  const hashes = [md5('-apr1'), md5('-1'), bcrypt, `{SHA}${Bun.SHA1.hash(password, 'base64')}`]
  await lab.secret('users', { auth: `\ufeff${hashes.map((hash, index) => `user${index}:${hash}\r\n`).join('')}` })
  const annotations = { 'auth-type': 'basic', 'auth-secret': 'default/users', 'auth-realm': 'Our "shop"' }
  await Promise.all([
    lab.ingress('private', { annotations }),
    lab.ingress('borrowed', { namespace: 'other', annotations }),
    lab.ingress('outside', { annotations: { 'auth-url': 'http://sso.test/' } }),
    lab.ingress('typo', { annotations: { 'whitelist-source-range': '10.77.0/24' } }),
  ])
  expect((await lab.ask('http://private.test/')).answered.get('www-authenticate')).toBe('Basic realm="Our \\"shop\\""')
  const as = (user: string) => lab.who('http://private.test/', '-u', user)
  for (const index of hashes.keys())
    expect([await as(`user${index}:${password}`), await as(`user${index}:no`)]).toEqual(['one', 401])
  expect(await as(`nobody:${password}`)).toBe(401)
  expect(await lab.told('borrowed', 'BadAnnotation')).toContain('own namespace')
  for (const name of ['borrowed', 'outside', 'typo']) {
    expect(await lab.told(name, 'Closed')).toContain('every request is refused')
    expect(await lab.who(`http://${name}.test/`, '-u', `user0:${password}`)).toBe(503)
  }
  await lab.secret('users', { auth: `user1:${hashes[1]}` })
  await lab.answers(401, 'http://private.test/', '-u', `user0:${password}`)
})

test('pods come and go without a reload; a cookie keeps a client with its pod; a canary by header', async () => {
  const [a, b, c] = ['a', 'b', 'c'].map((name) => lab.pod(name)) as [string, string, string]
  await lab.service('many', [a], {
    metadata: { annotations: { 'traefik.ingress.kubernetes.io/service.sticky.cookie': 'true' } },
  })
  await Promise.all([
    lab.ingress('sticky', {
      paths: [['/', 'Prefix', 'many']],
      annotations: { affinity: 'cookie', 'session-cookie-max-age': '60' },
    }),
    lab.ingress('traefik', { paths: [['/', 'Prefix', 'many']] }),
    lab.ingress('canary', { host: 'sticky.test', annotations: { canary: 'true', 'canary-by-header': 'try' } }),
  ])
  const { reloads } = lab.watch.proxy!
  lab.setEndpoints('default/many', [b, c])
  for (const url of ['http://sticky.test/', 'http://traefik.test/']) {
    await lab.answers('c', url)
    await until(
      'the first pod rests',
      async () => ![await lab.who(url), await lab.who(url), await lab.who(url)].includes('a'),
    )
    const { pod, answered } = await lab.ask(url)
    for (let round = 0; round < 3; round++)
      expect(await lab.who(url, '-b', answered.get('set-cookie')!.split(';')[0]!)).toBe(pod!)
  }
  lab.setEndpoints('default/many', [a])
  await lab.answers('a', 'http://sticky.test/')
  expect(lab.watch.proxy!.reloads).toBe(reloads)
  expect(await lab.who('http://sticky.test/', '-H', 'try: always')).toBe('one')
})

test('backends that share a sticky cookie each keep their pod, also when the other loses its own', async () => {
  const [web, api] = ['web', 'api'].map((name) => [1, 2, 3].map((number) => lab.pod(`${name}-${number}`)))
  await Promise.all([lab.service('web', web!), lab.service('api', api!)])
  await lab.ingress('shared', {
    paths: [
      ['/', 'Prefix', 'web'],
      ['/api', 'Prefix', 'api'],
    ],
    annotations: { affinity: 'cookie', 'session-cookie-path': '/', 'session-cookie-name': 'my.route' },
  })
  const jar = `${lab.directory}/cookies`
  const visit = (path: string) => lab.ask(`http://shared.test${path}`, '-b', jar, '-c', jar, '-b', 'own=1.2')
  const pods = async () => [(await visit('/')).pod, (await visit('/api')).pod]
  const first = await pods()
  for (let round = 0; round < 2; round++) expect(await pods()).toEqual(first)
  expect((await visit('/api')).headers!.cookie).toBe('own=1.2')
  const rest = api!.filter((_, index) => `api-${index + 1}` !== first[1])
  lab.setEndpoints('default/api', rest)
  await until('the client has another pod', async () => (await visit('/api')).pod !== first[1])
  const second = await pods()
  expect(second[0]).toBe(first[0]!)
  lab.setEndpoints('default/api', api!)
  await lab.answers(first[1]!, 'http://shared.test/api')
  for (let round = 0; round < 2; round++) expect(await pods()).toEqual(second)
})

test('one port serves both gRPC and WebSockets', async () => {
  const { 'tls.crt': cert, 'tls.key': key } = await lab.certificate('both.test')
  const server = createSecureServer({ cert, key, allowHTTP1: true }, (request, response) =>
    response.end(JSON.stringify({ pod: `HTTP/${request.httpVersion}` })),
  )
  using _closing = { [Symbol.dispose]: () => void server.close() }
  await lab.other.enter(() => once(server.listen(0, otherAddress), 'listening'))
  const endpoints = [`${otherAddress}:${(server.address() as AddressInfo).port}`]
  const scheme = { 'traefik.ingress.kubernetes.io/service.serversscheme': 'https' }
  const withProtocol = (appProtocol: string) => ({ spec: { clusterIP: 'None', ports: [{ port: 80, appProtocol }] } })
  await lab.service('both', endpoints, { metadata: { annotations: scheme } })
  await lab.service('pinned', endpoints, withProtocol('https'))
  await lab.service('older', [lab.pod('older', { cert, key })], { metadata: { annotations: scheme } })
  // This pod has no WebSockets over HTTP/2.
  await lab.service('h2c', [lab.pod('h2c')], withProtocol('kubernetes.io/h2c'))
  const annotations = { 'traefik.ingress.kubernetes.io/router.entrypoints': 'web' }
  await Promise.all(
    ['both', 'pinned', 'older', 'h2c'].map((name) =>
      lab.ingress(name, { paths: [['/', 'Prefix', name]], annotations }),
    ),
  )
  const upgrade = ['Connection: Upgrade', 'Upgrade: websocket', 'Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==']
  expect(await lab.who('http://both.test/')).toBe('HTTP/2.0')
  expect(await lab.who('http://both.test/', ...upgrade.flatMap((line) => ['-H', line]))).toBe('HTTP/1.1')
  expect(await lab.who('http://pinned.test/')).toBe('HTTP/1.1')
  expect(await lab.who('http://older.test/')).toBe('older')
  for (const host of ['h2c.test', 'older.test']) {
    const socket = await lab.webSocket(host)
    expect(await socket.echoes()).toBe(true)
    socket.close()
  }
})

test('TLS is passed through beside hosts whose TLS ends here, and spoken to a pod', async () => {
  const { 'tls.crt': cert, 'tls.key': key } = await lab.certificate('through.test')
  await lab.service('tls', [lab.pod('tls', { cert, key })])
  await Promise.all([
    lab.ingress('through', { paths: [['/', 'Prefix', 'tls']], annotations: { 'ssl-passthrough': 'true' } }),
    lab.ingress('again', { paths: [['/', 'Prefix', 'tls']], annotations: { 'backend-protocol': 'HTTPS' } }),
  ])
  expect(await lab.who('https://through.test/', ...lab.trusting('through.test'))).toBe('tls')
  expect(await lab.who('http://again.test/')).toBe('tls')
  expect(await published('first.test', 443)).toContain('"x-real-ip":"192.0.2.7"')
  expect(await published('secure.test', 443)).toContain(' 421 ')
  expect((await lab.ask('https://secure.test/', ...lab.trusting('secure.test'))).headers?.['x-real-ip']).toBe(
    otherAddress,
  )
})

test('a WebSocket outlives changes and the agent; a proxy that dies is started again', async () => {
  const socket = await lab.webSocket('first.test')
  await lab.watch.stop()
  expect(await lab.who('http://first.test/')).toBe('one')
  lab.startAgent()
  await lab.ingress('after')
  expect(await lab.who('http://after.test/')).toBe('one')
  expect(await socket.echoes()).toBe(true)
  expect(lab.complaints).toEqual([])
  await endProxy(programDirectory(lab.options.directory.network))
  await until('it is missed', () => lab.complaints.length > 0)
  await lab.answers('one', 'http://first.test/')
})

test('a controller that is installed later gets what is its own; with the last Ingress the ports are free', async () => {
  const classes = lab.client.resource(ingressclasses)
  await classes.create({ metadata: { name: 'nginx' }, spec: { controller: 'k8s.io/ingress-nginx' } })
  await own().create(ingressOf('unclear'))
  await lab.ingress('clear', { className: 'skein' })
  expect(await Promise.all(['first', 'unclear', 'clear'].map((name) => lab.who(`http://${name}.test/`)))).toEqual([
    'one',
    404,
    'one',
  ])
  await classes.patch(
    'nginx',
    { metadata: { annotations: { 'ingressclass.kubernetes.io/is-default-class': 'true' } } },
    { type: 'merge' },
  )
  await untilEqual('its status is given up', () => addressesOf('first'), undefined)
  const theirs = { loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } }
  expect(hasOurStatus(await own().updateStatus({ ...(await own().get('first')), status: theirs }))).toBe(false)
  await own().delete('clear')
  await lab.answers(0, 'http://clear.test/')
  await until(
    'the node says so',
    async () => !(await lab.client.resource(nodes).get('node-1')).metadata?.annotations?.['skein.local/proxy'],
  )
  expect(readdirSync(proxyDirectory(lab.options.directory.run))).toEqual(['jail'])
})

test("a port that another program has stays that program's, and the other is served", async () => {
  using _web = Bun.serve({ port: 80, reusePort: true, fetch: () => Response.json({ pod: 'the host' }) })
  await lab.ingress('blocked', { className: 'skein' })
  expect(await lab.told('blocked', 'PortUnavailable')).toStartWith('port 80 is in use by another program on node-1')
  expect(await addressesOf('blocked')).toMatchObject([{ ports: [{ port: 80, error: 'skein.local/PortUnavailable' }] }])
  expect(linesOf(lab.watch.proxy!.warnings)).toHaveLength(1)
  expect([await lab.who('http://blocked.test/'), await lab.who('https://blocked.test/')]).toEqual(['the host', 'one'])
})
