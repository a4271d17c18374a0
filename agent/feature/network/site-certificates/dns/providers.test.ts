import { expect, test } from 'bun:test'
import { parseTsigKey } from '../../../../network/dns-update/tsig-key.ts'
import { openProvider } from './open.ts'

function serveApi(respond: (line: string) => unknown) {
  const writes: string[] = []
  const server = Bun.serve({
    hostname: '127.0.0.1',
    port: 0,
    async fetch(request) {
      const { method, url, headers } = request
      if (headers.get('authorization') !== 'Bearer hush' && headers.get('x-api-key') !== 'hush')
        return Response.json({ errors: [{ code: 9109, message: 'hush' }] }, { status: 403 })
      const line = `${method} ${url.slice(new URL(url).origin.length)} ${await request.text()}`.trim()
      if (method !== 'GET') writes.push(line)
      const result = respond(line)
      return result instanceof Response ? result : Response.json({ result })
    },
  })
  const open = (provider: string, key: string) =>
    openProvider({ provider, key, server: server.url.href, checkServers: [] })
  return { writes, open, [Symbol.asyncDispose]: () => server.stop(true) }
}

test('Cloudflare: finds the zone, reuses a leftover record, and removes only its own', async () => {
  await using api = serveApi((line) => {
    if (line.startsWith('GET /zones?')) return line.endsWith('=example.org') ? [{ id: 'z' }] : []
    return line.startsWith('GET') ? [{ id: 'old', content: '"leftover"' }] : { id: 'new' }
  })
  for (const value of ['fresh', 'leftover'])
    await (await api.open('cloudflare', 'hush')('a.example.org', value)).remove()
  expect(api.writes).toEqual([
    expect.stringContaining('"name":"_acme-challenge.a.example.org"'),
    'DELETE /zones/z/dns_records/new',
    'DELETE /zones/z/dns_records/old',
  ])
  await expect(api.open('cloudflare', 'wrong')('example.org', 'v')).rejects.toThrow('403 (error 9109)')
})

test('acme-dns: updates the account of the closest domain', async () => {
  await using api = serveApi(() => ({}))
  const add = api.open(
    'acme-dns',
    JSON.stringify({ '*.Example.org': { username: 'u', password: 'hush', subdomain: 's', fulldomain: 's.auth.test' } }),
  )
  expect((await add('a.example.org', 'v')).name).toBe('s.auth.test')
  expect(api.writes).toEqual(['POST /update {"subdomain":"s","txt":"v"}'])
  await expect(add('example.net', 'v')).rejects.toThrow('no acme-dns account')
})

test.each(['rfc2136', 'acme-dns', 'cloudflare', 'other'])(
  '%s refuses a malformed key without quoting it',
  (provider) => {
    const server = provider === 'rfc2136' ? '127.0.0.1' : 'http://127.0.0.1'
    expect(() => openProvider({ provider, server, key: 'hush hush', checkServers: [] })).toThrow(/^expected (?!.*hush)/)
  },
)

const account = '{"username": "u", "password": "hush", "subdomain": "s", "fulldomain": "s.auth.test"}'

test.each([
  [`{"a.test": ${account},}`, 'trailing comma'],
  ['{}', 'at least one'],
  [`[${account}]`, 'at least one'],
  [account, 'under the name of its domain'],
  [
    `{"a.test": ${account}, "hush": null}`,
    'username, password, subdomain, fulldomain as text without spaces in acme-dns account 2',
  ],
  [`{"a.test": ${account.replace('hush', 'hush ')}}`, 'expected password as'],
])('acme-dns says what is wrong with %s', (key, words) => {
  const open = () => openProvider({ provider: 'acme-dns', server: 'http://127.0.0.1', key, checkServers: [] })
  expect(open).toThrow(words)
  expect(open).not.toThrow('hush')
})

test('Cloudflare: a token for one zone may be refused when it asks for a subdomain', async () => {
  await using api = serveApi((line) => {
    if (line.endsWith('?name=a.example.org')) return Response.json({}, { status: 403 })
    return line.startsWith('GET') ? [{ id: 'z', content: '' }] : { id: 'new' }
  })
  await api.open('cloudflare', 'hush')('a.example.org', 'v')
  expect(api.writes).toHaveLength(1)
})

const keyFile = 'key "skein" {\r\n\talgorithm hmac-sha256;\r\n\tsecret "//8=";\r\n};\r\n'

test.each([
  `# the key for ACME\n${keyFile}`,
  `// keep this secret\n/* an old\nkey */ ${keyFile}`,
  '# ours\nhmac-sha256:skein://8=',
])('a TSIG key file can have comments: %j', (text) => {
  expect(parseTsigKey(text)).toEqual({ name: 'skein', algorithm: 'hmac-sha256', secret: Buffer.of(255, 255) })
})

test.each([
  'key "secret" { algorithm hmac-sha256; secret "AAAA //8="; };',
  'key secret { algorithm hmac-sha256; secret "AA\r\n\tAA\n//8="; };',
  'key secret { secret AA AA//8=; algorithm hmac-sha256; };',
  'hmac-sha256:secret:AAAA\n//8=\n',
])('a TSIG secret with white space is read whole: %j', (text) => {
  expect(parseTsigKey(text)).toEqual({ name: 'secret', algorithm: 'hmac-sha256', secret: Buffer.of(0, 0, 0, 255, 255) })
})

test.each([
  'hmac-sha256:a:AAAA:BBBB',
  'hmac-sha256:a:AAAA\nhmac-sha256:b:BBBB',
  'key a { algorithm hmac-sha256; secret "AAAA"; secret "BBBB"; };',
  'key a { algorithm hmac-sha256; secret "AAAA',
])('a TSIG key that could be read only in part is refused: %j', (text) => {
  expect(() => parseTsigKey(text)).toThrow('expected')
})

test('servers can be IPv6 addresses, and check servers must be addresses', () => {
  const open = (check: string) => () =>
    openProvider({ provider: 'rfc2136', server: '::1', key: keyFile, checkServers: [check] })
  for (const check of ['::1', '[::1]:53', '127.0.0.1:5353']) expect(open(check)).not.toThrow()
  for (const check of ['127.0.0.1/8', '127.0.0.1:0']) expect(open(check)).toThrow('IP[:PORT]')
})
