import { expect, test } from 'bun:test'
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import type { StoredObjects } from '../../../../../api/object/object-check.ts'
import { traefik } from '../model/annotation-reader.ts'
import { ingressFindings, settingsFindings } from '../plan/apply-warnings.ts'
import { createPlan } from '../plan/plan.ts'
import { serviceFindings, traefikFindings } from '../plan/traefik-warnings.ts'
import { planWarnings } from '../plan-warnings.ts'
import { storedObjects } from '../test/stored-objects.ts'
import { annotationCatalogue, middlewareCatalogue, routeCatalogue } from './catalogue.ts'
import { traefikClass, traefikCrds } from './crds.ts'

function object<const Kind extends string>(kind: Kind, key: string, spec = {}, annotations = {}) {
  const [name, namespace] = key.split('/').reverse()
  return { kind, metadata: { name, namespace, annotations }, spec }
}

const route = (key: string, fields = {}, spec = {}) =>
  object('IngressRoute', key, {
    routes: [{ match: 'Host(`a.test`)', services: [{ name: 'web', port: 80 }], ...fields }],
    ...spec,
  })
const guarded = (name = 'guard') => route('a/web', { middlewares: [{ name }] })
const allowList = { ipAllowList: { sourceRange: ['192.0.2.0/24'] } }

function cluster(all: KubernetesObject[]) {
  const usual = ['a', 'b'].flatMap((name) => [
    object('Namespace', name),
    object('Service', `${name}/web`, { ports: [{ port: 80 }] }),
  ])
  const { get, list, slicesOf } = storedObjects([...all, ...usual, traefikClass, ...traefikCrds()])
  // Traefik's objects are in the older group only.
  return { get, slicesOf, list: ((ref) => (ref.group === 'traefik.io' ? [] : list(ref))) as typeof list }
}

const plan = (all: KubernetesObject[]) =>
  createPlan(cluster(all), {
    nodeName: '',
    serviceCidr: '',
    hostAddresses: [],
    reservedPorts: [],
    unloadable: new Set(),
    nowMs: 0,
  })

/** Where the first rule of the host leads over HTTPS. */
function first(all: KubernetesObject[], host = 'a.test') {
  const to = plan(all).ports.get(443)?.sites.get('nodes')?.hosts.get(host)?.rules[0]?.targets[0]?.to
  return typeof to === 'object' ? to.name : to
}

function stored(...all: KubernetesObject[]): StoredObjects {
  const { get, list } = cluster(all)
  return {
    list,
    get(ref, namespace, name) {
      const object = get(ref, namespace ? `${namespace}/${name}` : name)
      return object && { object }
    },
  }
}

test.each([
  { plugin: { sso: {} } },
  { digestAuth: { secret: 'users' } },
  { basicAuth: { secret: 'missing' } },
  { basicauth: { secret: 'users' } },
  { basicAuth: null },
  { ipAllowList: {} },
  { ipAllowList: { sourceRange: ['any\nhttp-request allow'] } },
  { ipAllowList: { ...allowList.ipAllowList, ipStrategy: { depth: 1 } } },
  { forwardAuth: { address: 'http://web.b.svc/' } },
  { forwardAuth: { address: 'https://web.a.svc:80/' } },
  { chain: { middlewares: [{ name: 'guard' }] } },
  { constructor: {} },
  { __defineGetter__: { length: 0 } },
  { plugin: { length: 0 } },
  {},
] as object[])('the Middleware %j closes its route', (spec) => {
  const all = [guarded(), object('Middleware', 'a/guard', spec)]
  expect(first(all)).toBe(503)
  expect(planWarnings(plan(all))).toMatchObject([{ code: 'ingress-route-closed' }])
})

test('client authentication and a protected rule that cannot be parsed close the whole host', () => {
  const open = route('a/open', { priority: 999 })
  const option = (key: string) => object('TLSOption', key, { clientAuth: { clientAuthType: 'RequireAnyClientCert' } })
  expect(first([open, option('a/mutual'), route('a/web', {}, { tls: { options: { name: 'mutual' } } })])).toBe(503)
  expect(first([open, option('kube-system/default')])).toBe(503)
  expect(first([open, option('b/default')])).toBe('a/web:80')
  expect(first([open, route('a/web', { match: 'Host(`a.test`) && Path(', middlewares: [{ name: 'guard' }] })])).toBe(
    503,
  )
})

test("another namespace's Middleware or Service needs permission, except for a redirect", () => {
  const grant = object('Namespace', 'a', {}, { 'skein.local/ingress-destinations': 'b/*' })
  const user = guarded('b-guard@kubernetescrd')
  const foreign = route('a/web', { services: [{ name: 'web', namespace: 'b', port: 80 }] })
  expect(first([user, object('Middleware', 'b/guard', allowList)])).toBe(503)
  expect(first([user, object('Middleware', 'b/guard', allowList), grant])).toBe('a/web:80')
  expect(first([user, object('Middleware', 'b/guard', { redirectScheme: { scheme: 'https' } })])).toBe('a/web:80')
  expect([first([foreign]), first([foreign, grant])]).toEqual([503, 'b/web:80'])
})

test.each(['Host(`a.test`)', '!!Host(`A.test.`)', 'HostRegexp(`.+`)', 'Host(`*.test`)'])(
  "%s takes no other namespace's requests",
  (match) => {
    const all = [route('a/web'), route('a/any', { match: 'Path(`/`)' }), route('b/web', { match, priority: 999 })]
    expect([first(all), first(all, '*')]).toEqual(['a/web:80', 'a/web:80'])
  },
)

test("a real Traefik's objects are neither served nor warned of", () => {
  const real = object('IngressClass', 'traefik', { controller: 'traefik.io/ingress-controller' })
  expect(plan([real, guarded()]).ports.size).toBe(0)
  expect(traefikFindings(guarded(), stored(real), '')).toEqual([])
})

const nested = (path: string, value: unknown) =>
  path.split('.').reduceRight(
    (inner, name) => ({
      [name]: /^(routes|services)$/.test(name)
        ? [{ ...(name === 'routes' && { match: 'Host(`a.test`)' }), ...(inner as object) }]
        : inner,
    }),
    value,
  ) as object

test.each([
  ['Middleware', middlewareCatalogue],
  ['IngressRoute', routeCatalogue],
])('each unsupported field of a %s is named, and no value breaks the plan', (kind, catalogue) => {
  for (const [path, { support }] of catalogue) {
    const findings = traefikFindings(object(kind, 'a/guard', nested(path, 'x')), stored(), '')
    if (support !== 'supported') expect(JSON.stringify(findings)).toContain(path)
    for (const value of [null, -1, '\ud800(', [null], ['\ud800'], { toString: 1 }])
      plan([guarded(), object(kind, 'a/guard', nested(path, value))])
  }
})

test.each([...annotationCatalogue])('the annotation %s is read or named', (name, { support }) => {
  const annotations = { [traefik + name]: 'true' }
  const findings = name.startsWith('router')
    ? ingressFindings(object('Ingress', 'a/web', {}, annotations), stored(), '')
    : serviceFindings(
        object('Service', 'a/web', {}, { ...annotations, [`${traefik}service.sticky.cookie`]: 'true' }),
        stored(),
      )
  expect(/ignores|are ignored/.test(JSON.stringify(findings))).toBe(support === 'ignored')
})

test('a cluster-wide access rule is reported where it does not apply', () => {
  const settings = { ...object('ConfigMap', 'kube-system/skein-ingress'), data: { 'block-cidrs': '192.0.2.1' } }
  expect(settingsFindings(settings, stored(), '')).toEqual([])
  expect(traefikFindings(route('a/web'), stored(settings), '')[0]?.message).toContain('block-cidrs')
})

test.each([
  ['router.entryPoints', 'internal', 503],
  ['router.entryPoints', 'websecure', 'a/web:80'],
  ['router.Middlewares', 'a-guard@kubernetescrd', 503],
  ['router.TLS.options', 'a-mutual@kubernetescrd', 503],
])('capital letters do not turn off the access rule %s: %s', (name, value, expected) => {
  const paths = [{ path: '/', pathType: 'Prefix', backend: { service: { name: 'web', port: { number: 80 } } } }]
  const spec = { ingressClassName: 'traefik', rules: [{ host: 'a.test', http: { paths } }] }
  expect(first([object('Ingress', 'a/web', spec, { [traefik + name]: value })])).toBe(expected)
})

test('a misspelled reference to a TLSOption closes the route', () => {
  expect(first([route('a/web', {}, { tls: { options: { Name: 'mutual' } } })])).toBe(503)
})

test('an unsupported option of a sticky cookie is named, and the route is served', () => {
  const sticky = { cookie: { name: 'pod', partitioned: true } }
  const one = route('a/web', { services: [{ name: 'web', port: 80, sticky }] })
  expect(JSON.stringify(traefikFindings(one, stored(), ''))).toContain('sticky.cookie.partitioned')
  expect(first([one])).toBe('a/web:80')
})

test('a Middleware is read once however often it is named, and each use has its own limit', () => {
  const readsFor = (uses: number) => {
    let reads = 0
    const inFlightReq = Object.defineProperty({}, 'amount', { enumerable: true, get: () => ++reads })
    const middlewares = Array(uses).fill({ name: 'guard' })
    const { ports } = plan([route('a/web', { middlewares }), object('Middleware', 'a/guard', { inFlightReq })])
    const { chain } = ports.get(443)!.sites.get('nodes')!.hosts.get('a.test')!.rules[0]!.targets[0]!.treatment
    expect(new Set(chain!.flatMap(({ limits = [] }) => limits.map(({ id }) => id))).size).toBe(uses)
    return reads
  }
  expect(readsFor(2)).toBe(readsFor(1))
})

test('each use of a Middleware is charged, and other routes stay served', () => {
  const all = [
    object('Middleware', 'a/guard', { retry: { note: 'x'.repeat(500_000) } }),
    route('a/big', { middlewares: Array(32).fill({ name: 'guard' }) }),
    route('a/web', { match: 'Host(`b.test`)' }),
  ]
  expect([first(all), first(all, 'b.test')]).toEqual([503, 'a/web:80'])
})

test('a route whose planning throws is set aside, and its protected host is closed', () => {
  const retry = Object.defineProperty({}, 'attempts', { enumerable: true, get: () => JSON.parse('{') })
  const all = [
    guarded(),
    object('Middleware', 'a/guard', { retry }),
    route('a/open'),
    route('b/web', { match: 'Host(`b.test`)' }),
  ]
  expect([first(all), first(all, 'b.test')]).toEqual([503, 'b/web:80'])
  expect(planWarnings(plan(all))[0]).toMatchObject({ code: 'ingress-route-set-aside' })
})
