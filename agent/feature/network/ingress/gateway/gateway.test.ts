/** What Gateway API's own tests (test/ingress) leave out, and a little of what they show, since they are a long run. */
import { afterAll, beforeAll, expect, test } from 'bun:test'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import { services } from '../../../../../api/schema/generated/resources.ts'
import { until } from '../../../../../test/lab/until.ts'
import {
  type Filter,
  gateways,
  httproutes,
  type Listener,
  type RouteRule,
  referencegrants,
} from '../model/gateway-kinds.ts'
import { nodeAddress, ProxyLab } from '../test/proxy-lab.ts'

let lab: ProxyLab

const make = (ref: ResourceRef, name: string, spec: object, namespace = 'default') => {
  const object = { apiVersion: `${ref.group}/v1`, kind: ref.kind, metadata: { name }, spec }
  return lab.client.resource(ref, namespace).create(object)
}
const to = (name: string, more = {}) => [{ name, port: 80, ...more }]
const web = { name: 'web', port: 80, protocol: 'HTTP' }

async function gateway(name: string, listeners: Listener[]) {
  await make(gateways, name, { gatewayClassName: 'skein', listeners })
  const status = async () => (await lab.client.resource(gateways, 'default').get(name)).status
  await until(`${name} has an address`, async () => Boolean((await status())?.addresses?.length))
  return (await status())!
}

/** Gives its conditions, once it is in force. */
async function route(name: string, rules: RouteRule[], host = `${name}.test`) {
  await make(httproutes, name, { parentRefs: [{ name: 'main' }], hostnames: [host], rules })
  const parent = async () => (await lab.client.resource(httproutes, 'default').get(name)).status?.parents?.[0]
  await until(`${name} has a status`, async () => (await parent()) !== undefined)
  return (await parent())!.conditions
}

beforeAll(async () => {
  lab = new ProxyLab()
  await lab.open()
  await lab.defineCrds()
})
afterAll(() => lab.close())

test('each listener that cannot be served says why, and the others are', async () => {
  using _other = Bun.serve({ port: 8081, fetch: () => new Response() })
  await lab.secret('theirs', await lab.certificate('theirs.test'), 'other')
  const { addresses, listeners } = await gateway('main', [
    web,
    ...[22, 6443, 8081].map((port) => ({ ...web, name: `p${port}`, port })),
    { name: 'tcp', port: 9000, protocol: 'TCP' },
    { name: 'tls', port: 443, protocol: 'HTTPS', tls: { certificateRefs: [{ namespace: 'other', name: 'theirs' }] } },
  ])
  expect(addresses).toEqual([{ type: 'IPAddress', value: nodeAddress }])
  const reasons = listeners!.map(({ conditions }) => conditions.find(({ status }) => status === 'False')?.reason)
  expect(reasons).toEqual([undefined, ...Array(3).fill('PortUnavailable'), 'UnsupportedProtocol', 'RefNotPermitted'])
  expect(await lab.told('main', 'RefNotPermitted')).toStartWith(
    'listener tls: the Secret other/theirs is in another namespace',
  )
  expect(await lab.who('https://theirs.test/')).toBe(0)
  const grant = {
    from: [{ group: gateways.group, kind: 'Gateway', namespace: 'default' }],
    to: [{ group: '', kind: 'Secret' }],
  }
  await make(referencegrants, 'grant', grant, 'other')
  await lab.answers(404, 'https://theirs.test/', ...lab.trusting('theirs.test'))
})

test('precedence across paths, headers and hosts; weights', async () => {
  const headers = [{ name: 'v', value: '2' }]
  await route('wide', [{ backendRefs: [...to('one'), ...to('two'), ...to('none', { weight: 0 })] }], '*.shop.test')
  await route('a.shop', [
    { matches: [{ path: { value: '/a' } }, { path: { value: '/a/b' } }], backendRefs: to('one') },
    {
      matches: [
        { path: { value: '/a' }, headers },
        { path: { value: '/a' }, queryParams: headers },
      ],
      backendRefs: to('two'),
    },
  ])
  const who = (path: string, ...flags: string[]) => lab.who(`http://a.shop.test${path}`, ...flags)
  expect([
    await who('/a'),
    await who('/a', '-H', 'V: 2'),
    await who('/a?v=2'),
    await who('/a/b', '-H', 'v: 2'),
  ]).toEqual(['one', 'two', 'two', 'one'])
  for (const pod of ['one', 'two']) await lab.answers(pod, 'http://a.shop.test/else')
})

test('text that means something to HAProxy arrives as text', async () => {
  const values = [
    '%[env(ADMIN_SOCKET)] %ci',
    '"$ADMIN_SOCKET" \'x',
    'a # b \\x0a \\',
    '} if { TRUE }',
    '-f /x',
    '),lower]',
    'if',
    '--',
  ]
  await route(
    'text',
    values.map((value) => ({
      matches: [{ headers: [{ name: 'asked', value }] }],
      filters: [
        { type: 'RequestHeaderModifier', requestHeaderModifier: { set: [{ name: 'if', value }] } },
        { type: 'URLRewrite', urlRewrite: { path: { type: 'ReplacePrefixMatch', replacePrefixMatch: '/\\x0a \\1#' } } },
      ],
      backendRefs: to('one'),
    })),
  )
  for (const value of values) {
    expect(await lab.ask('http://text.test/z', '-H', `asked: ${value}`)).toMatchObject({
      path: '/%5Cx0a%20%5C1%23/z',
      headers: { if: value },
    })
  }
})

test('a route that cannot be served says so in its status and in an event', async () => {
  const setting = (name: string, value: string): Filter[] => [
    { type: 'ResponseHeaderModifier', responseHeaderModifier: { set: [{ name, value }] } },
  ]
  const cases: [RouteRule, string, number][] = [
    [{ filters: setting('a', 'b\n  bind :81') }, 'line break', 404],
    [{ filters: setting('Content-Length', '1') }, 'set only by the proxy', 404],
    [{ filters: [{ type: 'URLRewrite' }] }, 'needs the field urlRewrite', 404],
    [
      { matches: [{ headers: [{ name: 'a', type: 'RegularExpression', value: '[' }] }] },
      'not a valid PCRE2 regular expression',
      404,
    ],
    [{ timeouts: { request: 'soon' } }, 'not a duration', 404],
    [{ filters: [{ type: 'ExtensionRef' }], backendRefs: to('one') }, 'not supported', 500],
    [{ backendRefs: to('one', { port: 81 }) }, 'has no TCP port 81: it has 80', 500],
    [{ backendRefs: to('one', { namespace: 'other' }) }, 'ReferenceGrant', 500],
  ]
  await Promise.all(
    cases.map(async ([rule, sentence, status], index) => {
      const { reason, message } = (await route(`bad${index}`, [rule])).find(({ status }) => status === 'False')!
      expect(message).toContain(sentence)
      expect(await lab.told(`bad${index}`, reason)).toBe(message)
      expect(await lab.who(`http://bad${index}.test/`)).toBe(status)
    }),
  )
  const [accepted] = await route('wide-again', [{ backendRefs: to('one') }], '*.shop.test')
  expect(accepted!.message).toContain('the older HTTPRoute default/wide has the same match')
})

test('a mirror gets a request whole or not at all', async () => {
  await lab.service('copy', [lab.pod('copy')])
  await route('mirrored', [
    { filters: [{ type: 'RequestMirror', requestMirror: { backendRef: to('copy')[0]! } }], backendRefs: to('one') },
  ])
  for (const bodyBytes of [100_000, 16_000]) {
    expect(await lab.ask('https://mirrored.test/a?b', '-d', 'x'.repeat(bodyBytes))).toMatchObject({
      pod: 'one',
      bodyBytes,
    })
  }
  const copies = () => lab.seen.filter(({ pod }) => pod === 'copy')
  await until('it is mirrored', () => copies().length > 0)
  expect(copies()).toMatchObject([{ path: '/a?b', bodyBytes: 16_000, headers: { host: 'mirrored.test' } }])
})

test('a second Gateway for the same port and host gets an address of its own, which goes with it', async () => {
  const { addresses } = await gateway('second', [web])
  const holds = async () =>
    (await lab.client.resource(services, 'kube-system').list()).items.some(
      ({ spec }) => spec?.clusterIP === addresses![0]!.value,
    )
  expect(await holds()).toBe(true)
  expect(await lab.told('second', 'HostConflict')).toContain('inside the cluster only')
  expect(await lab.who('http://a.shop.test/a')).toBe('one')
  await lab.client.resource(gateways, 'default').delete('second')
  await until('its Service is gone', async () => !(await holds()))
  expect(lab.complaints).toEqual([])
})
