/** What one namespace's Ingresses, Gateways and routes can do to another's, with the real HAProxy and API. */
import { afterAll, beforeAll, expect, spyOn, test } from 'bun:test'
import { readdirSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { hostClaimsAnnotation } from '../../../../api/object/host-claims.ts'
import type { ResourceRef } from '../../../../api/object/resource-ref.ts'
import { ingresses, namespaces } from '../../../../api/schema/generated/resources.ts'
import { until } from '../../../../test/lab/until.ts'
import { proxyDirectory } from './haproxy/paths.ts'
import { command } from './haproxy/servers.ts'
import { gateways, httproutes } from './model/gateway-kinds.ts'
import { ingressOf, otherAddress, ProxyLab } from './test/proxy-lab.ts'

let lab: ProxyLab
beforeAll(async () => {
  lab = new ProxyLab()
  await lab.open()
  await lab.defineCrds()
  await lab.service('one', [lab.pod('rival')], { metadata: { namespace: 'other' } })
})
afterAll(() => lab.close())

const rivals = () => lab.client.resource(ingresses, 'other')
const merge = { type: 'merge' } as const
function make(ref: ResourceRef, namespace: string, name: string, spec: object) {
  const object = { apiVersion: `${ref.group}/v1`, kind: ref.kind, metadata: { name }, spec }
  return lab.client.resource(ref, namespace).create(object)
}
const rules = [{ backendRefs: [{ name: 'one', port: 80 }] }]

test('a host that is added to an older Ingress stays with the first claim, also with a forged record and after a restart', async () => {
  await lab.ingress('old', { namespace: 'other' })
  await lab.ingress('shop')
  const { spec } = ingressOf('shop')
  const forged = { annotations: { [hostClaimsAnnotation]: '{"created":"2000-01-01T00:00:00.000Z"}' } }
  await rivals().patch('old', { metadata: forged, spec }, merge)
  expect(await lab.told('old', 'HostConflict')).toContain('belongs to the older Ingress default/shop')
  await rivals().patch('old', { metadata: { annotations: null } }, merge)
  await rivals().patch('old', { metadata: forged }, merge, 'status')
  await lab.watch.stop()
  lab.startAgent()
  await lab.ingress('restarted')
  expect(await lab.who('http://shop.test/')).toBe('one')
  await lab.client.resource(ingresses, 'default').delete('shop')
  await lab.answers('rival', 'http://shop.test/')
})

test('a younger wildcard neither serves an older host nor changes its certificate, and an older one keeps its names', async () => {
  await lab.ingress('plain', { host: 'plain.wild.test' })
  const tlsOnly = ingressOf('reserved')
  tlsOnly.spec!.tls = [{ hosts: ['reserved.wild.test'], secretName: 'none' }]
  await lab.client.resource(ingresses, 'default').create(tlsOnly)
  await lab.secret('wild', await lab.certificate('*.wild.test'), 'other')
  await lab.ingress('wild', { namespace: 'other', host: '*.wild.test', secretName: 'wild' })
  const trusting = lab.trusting('*.wild.test')
  expect(await lab.who('https://free.wild.test/', ...trusting)).toBe('rival')
  expect(await lab.who('https://plain.wild.test/', ...trusting)).toBe(0)
  expect(await lab.who('https://plain.wild.test/')).toBe('one')
  expect(await lab.who('https://reserved.wild.test/')).toBe(404)
  await lab.ingress('late', { host: 'late.wild.test' })
  expect(await lab.who('https://late.wild.test/', ...trusting)).toBe('rival')
  expect(await lab.told('late', 'HostConflict')).toContain('which claimed *.wild.test')
})

test('namespaces can use copies of one wildcard certificate, each for its own hosts', async () => {
  const certificate = await lab.certificate('*.copied.test')
  for (const namespace of ['default', 'other']) {
    await lab.secret('copied', certificate, namespace)
    const ingress = ingressOf('copied', { namespace, host: `${namespace}.copied.test` })
    ingress.spec!.tls = [{ hosts: ['*.copied.test'], secretName: 'copied' }]
    await lab.client.resource(ingresses, namespace).create(ingress)
  }
  await lab.answers('rival', 'https://other.copied.test/', ...lab.trusting('*.copied.test'))
  expect(await lab.who('https://default.copied.test/', ...lab.trusting('*.copied.test'))).toBe('one')
})

test("a younger Gateway, listener or route does not take another namespace's route host", async () => {
  const http = { name: 'http', port: 80, protocol: 'HTTP' }
  const gateway = (namespace: string, name: string, listeners: object[]) =>
    make(gateways, namespace, name, { gatewayClassName: 'skein', listeners })
  await gateway('other', 'early', [{ ...http, port: 8080 }])
  await gateway('default', 'main', [{ ...http, allowedRoutes: { namespaces: { from: 'All' } } }])
  const main = { name: 'main', namespace: 'default' }
  const own = [{ ...rules[0], matches: [{ path: { value: '/app' } }] }]
  await make(httproutes, 'default', 'app', { parentRefs: [main], hostnames: ['app.gate.test'], rules: own })
  await lab.answers('one', 'http://app.gate.test/app')
  await gateway('other', 'exact', [{ ...http, hostname: 'app.gate.test' }])
  await gateway('other', 'star', [{ ...http, hostname: '*.gate.test' }])
  await lab.client.resource(gateways, 'other').patch(
    'early',
    {
      spec: {
        listeners: [
          { ...http, port: 8080 },
          { ...http, name: 'added' },
        ],
      },
    },
    merge,
  )
  await make(httproutes, 'other', 'same', { parentRefs: [main], hostnames: ['app.gate.test'], rules })
  await make(httproutes, 'other', 'any', {
    parentRefs: [main, ...['early', 'exact', 'star'].map((name) => ({ name }))],
    rules,
  })
  await lab.answers('rival', 'http://free.gate.test/')
  expect([await lab.who('http://app.gate.test/app'), await lab.who('http://app.gate.test/login')]).toEqual(['one', 404])
  expect(await lab.told('exact', 'HostConflict')).toContain('belongs to the older HTTPRoute default/app')
  expect(await lab.told('early', 'HostConflict')).toContain('the older Gateway default/main')
  await until('the listener is not programmed', async () => {
    const { status } = await lab.client.resource(gateways, 'other').get('exact')
    return status?.listeners?.[0]?.conditions.find(({ type }) => type === 'Programmed')?.reason === 'Invalid'
  })
})

const numbers = (count: number) => Array.from({ length: count }, (_, index) => index)
const regexes = { 'use-regex': 'true' }
const pathsOf = (paths: string[]) =>
  paths.map((path): [string, string, string] => [path, 'ImplementationSpecific', 'one'])
const isStart = (words: unknown) => Array.isArray(words) && words.includes('-D')

test('an Ingress is closed at its first bad pattern, and neither bad patterns nor bad certificates cost a start each', async () => {
  for (const index of numbers(6))
    await lab.secret(`weak${index}`, await lab.certificate(`weak${index}.test`, 'rsa:512'), 'other')
  await lab.watch.stop()
  const paths = pathsOf(['/fine', '/(a)\\1', ...numbers(200).map((index) => `/${index}/(`)])
  await rivals().create(ingressOf('broken', { namespace: 'other', annotations: regexes, paths }))
  for (const index of numbers(6)) {
    const sketch = {
      namespace: 'other',
      annotations: regexes,
      paths: pathsOf([`/${index}[`]),
      secretName: `weak${index}`,
    }
    await rivals().create(ingressOf(`weak${index}`, sketch))
  }
  using spawn = spyOn(Bun, 'spawn')
  lab.startAgent()
  expect(await lab.told('broken', 'UnsupportedValue')).toStartWith(
    '"/(a)\\\\1" is not a valid PCRE2 regular expression',
  )
  expect(await lab.told('weak5', 'InvalidCertificateRef')).toContain('OpenSSL refuses')
  // One fails at the first certificate.
  expect(spawn.mock.calls.filter(([words]) => isStart(words))).toHaveLength(2)
  expect(await lab.who('http://broken.test/fine')).toBe(503)
  expect(lab.watch.proxy!.overview().find(({ name }) => name === 'other/broken')!.problems).toHaveLength(1)
})

test('endpoint changes reach the old process during a reload, and the new one after it', async () => {
  await lab.service('moving', [lab.pod('before')])
  await lab.ingress('moving', { paths: [['/', 'Prefix', 'moving']] })
  const real = Bun.spawn
  let held: Bun.Subprocess | undefined
  using _spawn = spyOn(Bun, 'spawn').mockImplementation(((words: string[], options: object) => {
    const child = real(words, options)
    if (held || !isStart(words)) return child
    held = child
    child.kill('SIGSTOP')
    return child
  }) as typeof Bun.spawn)
  const reloaded = lab.ingress('reloading', { namespace: 'other' })
  try {
    await until('a reload is under way', () => held !== undefined)
    lab.setEndpoints('default/moving', [lab.pod('during')])
    await lab.answers('during', 'http://moving.test/')
  } finally {
    held?.kill('SIGCONT')
  }
  await reloaded
  expect([await lab.who('http://reloading.test/'), await lab.who('http://moving.test/')]).toEqual(['rival', 'during'])
})

test("a route's long timeout applies to its own clients only", async () => {
  await lab.ingress('patient', { namespace: 'other', annotations: { 'proxy-read-timeout': '7200' } })
  await lab.ingress('ordinary')
  const directory = proxyDirectory(lab.options.directory.run)
  const admin = join(directory, readdirSync(directory).find((name) => name.startsWith('admin-'))!)
  // The client's timeout runs while the proxy waits for the rest of a body.
  const sockets = ['patient', 'ordinary'].map((name) => {
    const socket = connect(80, '127.0.0.1')
    socket.write(`POST / HTTP/1.1\r\nhost: ${name}.test\r\ncontent-length: 2\r\n\r\nx`)
    return socket
  })
  let minutes: number[] = []
  await until('both wait', async () => {
    const streams = (await command(admin, ['show sess'])).split('\n')
    minutes = ['be=other_one', 'be=default_one'].map((backend) => {
      const [, amount, unit] =
        /scf=[^\]]*rex=(\d+)([hm])/.exec(streams.find((line) => line.includes(backend)) ?? '') ?? []
      return Number(amount) * (unit === 'h' ? 60 : 1)
    })
    return minutes.every(Number.isFinite)
  })
  for (const socket of sockets) socket.destroy()
  expect(minutes.map((left) => left > 5)).toEqual([true, false])
})

test("access rules of other controllers are enforced or close the site, and harmless snippets don't", async () => {
  await lab.service('guarded', [lab.pod('guarded')], {
    metadata: { annotations: { 'konghq.com/plugins': 'key-auth' } },
  })
  const sketches = {
    listed: { annotations: { 'haproxy.org/whitelist': otherAddress } },
    unlisted: { annotations: { 'haproxy.org/whitelist': '192.0.2.0/24' } },
    blocked: { annotations: { 'blacklist-source-range': otherAddress } },
    headers: { annotations: { 'configuration-snippet': 'more_set_headers "X-Frame-Options: DENY";', 'auth-type': '' } },
    denying: { annotations: { 'server-snippet': 'location /admin { deny all; }' } },
    guarded: { paths: [['/', 'Prefix', 'guarded']] as [string, string, string][] },
  }
  await Promise.all([
    ...Object.entries(sketches).map(([name, sketch]) => lab.ingress(name, sketch)),
    lab.ingress('sibling', { host: 'denying.test', paths: [['/admin', 'Prefix', 'one']] }),
  ])
  const answers = await Promise.all(Object.keys(sketches).map((name) => lab.who(`http://${name}.test/admin`)))
  expect(answers).toEqual(['one', 403, 403, 'one', 503, 503])
  expect(await lab.told('denying', 'Closed')).toContain('restricts access with "deny"')
  expect(await lab.told('sibling', 'Closed')).toContain('meant for the whole host')
})

test('a route that exceeds the budget says so in its status, and is served once an administrator raises it', async () => {
  const heavy = numbers(9).map((index) => ({ path: { type: 'RegularExpression', value: `/${index}(a){999}(b){99}` } }))
  const spec = { parentRefs: [{ name: 'main', namespace: 'default' }], hostnames: ['heavy.test'] }
  await make(httproutes, 'other', 'heavy', {
    ...spec,
    rules: [{ matches: heavy }, { ...rules[0], matches: [{ path: { value: '/heavy' } }] }],
  })
  const accepted = async () =>
    (await lab.client.resource(httproutes, 'other').get('heavy')).status?.parents?.[0]?.conditions[0]?.reason
  await until('it is refused', async () => (await accepted()) === 'OverBudget')
  const metadata = { annotations: { 'skein.local/ingress-budget': '2' } }
  await lab.client.resource(namespaces).patch('other', { metadata }, merge)
  await until('it is accepted', async () => (await accepted()) === 'Accepted')
  expect(await lab.who('http://heavy.test/heavy')).toBe('rival')
  expect(lab.complaints).toEqual([])
})
