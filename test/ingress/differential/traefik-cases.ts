/** The sets of objects that are compared with Traefik. Each has the host `NAME.test`, for which `@` stands in a rule. */
import { otherAddress } from '../../../agent/feature/network/ingress/test/proxy-lab.ts'
import type { Probe } from './exchange.ts'

type Request = string | Partial<Probe>

export interface Case {
  /** They are named `NAME-0`, `NAME-1` and so on. */
  middlewares?: object[]
  /** `uses` has the numbers of Middlewares. */
  routes?: { match?: string; uses?: number[]; to?: string; spec?: object; more?: object }[]
  ingresses?: { path?: string; type?: string; uses?: number[]; to?: string; router?: Record<string, string> }[]
  requests?: Request[]
}

const origin = { Origin: 'https://a.example' }
export const commonRequests: Request[] = [
  ...'/ /api /api/ /apix /API/x /api/v1/users?a=1&b=%20 /api/a%20b /%61pi/x //api//x /x/../api/y /api/a%2Fb /api/12'.split(
    ' ',
  ),
  { path: '/api/x?q=1', tls: {} },
  { path: '/other', tls: {} },
  { path: '/api/x', method: 'POST', body: 'hello' },
  { path: '/api/x', method: 'HEAD' },
  {
    path: '/api/x',
    headers: { ...origin, 'X-Kind': 'beta', 'X-Forwarded-For': '192.0.2.1', 'X-Forwarded-Prefix': '/forged' },
  },
]

const using = (middlewares: object | object[], ...requests: Request[]): Case => {
  const all = [middlewares].flat()
  return { middlewares: all, routes: [{ uses: [...all.keys()] }], requests }
}
const rule = (match: string, syntax?: string, ...requests: Request[]): Case => ({
  routes: [{ match, to: 'second', more: { syntax } }, {}],
  requests,
})

const api = '@ && PathPrefix(`/api`)'
const strip = { stripPrefix: { prefixes: ['/api'] } }
const add = { addPrefix: { prefix: '/base' } }
const toHttps = { redirectScheme: { scheme: 'https', permanent: true } }
const auth = { basicAuth: { secret: 'users' } }
const mark = (value: string) => ({
  headers: { customRequestHeaders: { 'X-Mark': value }, customResponseHeaders: { 'X-Mark': value } },
})
const logins = ['ann:secret', 'ann:wrong', 'bob:secret'].map((pair) => ({
  headers: { Authorization: `Basic ${btoa(pair)}`, 'X-User': 'forged' },
}))
const sessions = [200, 204, 302, 403, 500].map((status) => ({
  path: '/api/x?y=1',
  method: 'PUT',
  body: '',
  headers: { Cookie: `s=${status}`, 'Remote-User': 'forged', 'X-Extra': '1' },
}))
const preflights = [origin, { Origin: 'https://b.invalid' }].map((from) => ({
  method: 'OPTIONS',
  headers: { ...from, 'Access-Control-Request-Method': 'PUT' },
}))
const [web, websecure] = [{ entryPoints: ['web'] }, { entryPoints: ['websecure'], tls: { secretName: 'site' } }]
const service = (options: object): Case => ({
  routes: [{ more: { services: [{ name: 'app', port: 80, ...options }] } }],
})

export const guardPort = 9091
const guard = (options = {}) => ({
  forwardAuth: {
    address: `http://${otherAddress}:${guardPort}/verify?a=1`,
    authResponseHeaders: ['Remote-User', 'X-Asked'],
    ...options,
  },
})

export const cases: Record<string, Case> = {
  plain: using([], { headers: { Host: 'PLAIN.test' } }, { host: 'nobody.test' }),
  prefix: rule(api),
  exact: rule('@ && Path("/api")'),
  pattern: rule('@ && PathRegexp(`[0-9]+$`)'),
  method: rule('@ && Method(`post`)'),
  header: rule('@ && Header(`X-Kind`, `beta`)'),
  'header-pattern': rule('@ && HeaderRegexp(`X-Kind`, `et`)'),
  query: rule('@ && (Query(`a`, `1`) || Query(`flag`))', undefined, '/?flag', '/?flag=', '/?flag=1', '/?a=2&a=1'),
  'query-pattern': rule('@ && QueryRegexp(`q`, `^[0-9]$`)'),
  client: rule('@ && ClientIP(`10.77.0.0/24`) && !ClientIP(`2001:db8::/32`) && !ClientIP(`::/0`)'),
  negation: rule('@ && !(PathPrefix(`/api/`) && !Method(`POST`) || Path(`/`))'),
  precedence: rule(
    '@ && Path(`/api`) || Host(`also.test`) && Path(`/b`)',
    undefined,
    { host: 'also.test', path: '/b' },
    { host: 'also.test' },
  ),
  'host-pattern': rule('HostRegexp(`^(.+\\.)?host-pattern\\.test$`) && Path(`/api`)', undefined, {
    host: 'a.host-pattern.test',
    path: '/api',
  }),
  'v2-lists': rule('Host(`v2-lists.test`, `v2.test`) && Path(`/api`, `/api/x`) && Method(`GET`, `POST`)', 'v2', {
    host: 'v2.test',
    path: '/api',
  }),
  'v2-path': rule('@ && Path(`/{any}/{id:[0-9]{2}}`)', 'v2'),
  'v2-host': rule(
    'HostRegexp(`{sub:[a-z]+}.v2-host.test`)',
    'v2',
    { host: 'a.v2-host.test' },
    { host: '1.v2-host.test' },
  ),
  'v2-values': rule('@ && (Headers(`X-Kind`, `beta`) || Query(`a=1`, `c=2`))', 'v2', '/?a=1&c=2'),
  priority: { routes: [{ match: api, to: 'second' }, { more: { priority: 500 } }] },
  weights: { routes: [{ more: { services: ['app', 'second'].map((name, weight) => ({ name, port: 80, weight })) } }] },
  sticky: service({ sticky: { cookie: { name: 'pod', secure: true, sameSite: 'lax', maxAge: 60 } } }),
  'own-host': service({ passHostHeader: false }),
  empty: service({ name: 'empty' }),
  noop: service({ name: 'noop@internal', kind: 'TraefikService', port: undefined }),
  web: { routes: [{ spec: web }] },
  secure: { routes: [{ spec: websecure }] },
  twins: {
    middlewares: [toHttps],
    routes: [
      { spec: web, uses: [0] },
      { spec: websecure, to: 'second' },
    ],
  },
  'catch-all': {
    middlewares: [toHttps],
    routes: [{ match: 'HostRegexp(`^catch.+`)', spec: web, uses: [0], more: { priority: 1 } }, { spec: websecure }],
  },
  missing: { routes: [{ match: api, uses: [9] }, {}] },
  'missing-entry': { routes: [{ match: api, spec: { entryPoints: ['intranet'] } }, {}] },
  'missing-service': { routes: [{ match: api, to: 'none' }, {}] },
  scheme: using(toHttps, { headers: { Host: 'scheme.test:80' } }, { tls: {}, headers: { Host: 'scheme.test:443' } }),
  'scheme-port': using({ redirectScheme: { scheme: 'https', port: '8443' } }),
  redirect: using({
    redirectRegex: { regex: '^https?://([^/]+)/api/(.*)', replacement: `https://www.\${1}/$2#top`, permanent: true },
  }),
  'redirect-part': using({ redirectRegex: { regex: '/api/(?P<rest>v1|x)', replacement: '/new/$rest/$1x$$' } }),
  strip: using(strip, '/api/api/x', '/api../x'),
  'strip-several': using({ stripPrefix: { prefixes: ['/api/v1/', '/api'] } }),
  'strip-pattern': using({ stripPrefixRegex: { regex: ['/([a-z]+)/v[0-9]', '^/API'] } }),
  add: using(add),
  replace: using({ replacePath: { path: '/fixed' } }),
  'replace-pattern': using({ replacePathRegex: { regex: '^/api/(.*)', replacement: '/v2/$1' } }),
  'replace-all': using({ replacePathRegex: { regex: '[ix]', replacement: '' } }),
  'replace-whole': using({ replacePathRegex: { regex: '(.*)', replacement: '/a$1' } }),
  'replace-text': using({ replacePathRegex: { regex: `^/api(['", )#%]|/)`, replacement: '/a,b)(c/' } }),
  'strip-add': using([strip, add]),
  'add-strip': using([add, strip]),
  headers: using(
    {
      headers: {
        customRequestHeaders: { 'X-Kind': '', 'X-Forwarded-Proto': 'https', 'X-Text': `%[src] "$HOME" #'\\` },
        customResponseHeaders: { Server: '' },
      },
    },
    { headers: { 'Want-Header': 'Server: pod' } },
  ),
  hardened: using({
    headers: {
      stsSeconds: 60,
      stsPreload: true,
      stsIncludeSubdomains: true,
      frameDeny: true,
      contentTypeNosniff: true,
      browserXssFilter: true,
      referrerPolicy: 'same-origin',
      contentSecurityPolicy: "default-src 'self'",
      permissionsPolicy: 'camera=()',
    },
  }),
  forced: using({
    headers: {
      stsSeconds: 60,
      forceSTSHeader: true,
      customFrameOptionsValue: 'SAMEORIGIN',
      customResponseHeaders: { 'X-Frame-Options': 'DENY' },
    },
  }),
  cors: using(
    {
      headers: {
        accessControlAllowOriginList: [origin.Origin],
        accessControlAllowMethods: ['GET', 'PUT'],
        accessControlAllowHeaders: ['*'],
        accessControlExposeHeaders: ['A', 'B'],
        accessControlMaxAge: 100,
        accessControlAllowCredentials: true,
        addVaryHeader: true,
      },
    },
    ...preflights,
  ),
  'cors-any': using({ headers: { accessControlAllowOriginList: ['*'], frameDeny: true } }, ...preflights),
  'cors-pattern': using({ headers: { accessControlAllowOriginListRegex: ['\\.example$'] } }, ...preflights),
  basic: using(auth, ...logins),
  'basic-options': using(
    { basicAuth: { secret: 'login', realm: 'Shop', removeHeader: true, headerField: 'X-User' } },
    ...logins,
  ),
  order: using([mark('outer'), auth, mark('inner')], ...logins),
  forward: using(guard(), ...sessions),
  'forward-options': using(
    [strip, guard({ authRequestHeaders: ['Cookie'], preserveRequestMethod: true })],
    ...sessions,
  ),
  allowed: using({ ipAllowList: { sourceRange: ['10.77.0.0/24'] } }),
  refused: using([toHttps, { ipWhiteList: { sourceRange: ['192.0.2.1'] } }]),
  rate: using({ rateLimit: { average: 1, period: '1h', burst: 5 } }),
  'rate-header': using({ rateLimit: { average: 1, period: 3600, sourceCriterion: { requestHeaderName: 'X-Kind' } } }),
  'in-flight': using({ inFlightReq: { amount: 3 } }),
  buffering: using(
    { buffering: { maxRequestBodyBytes: 5 } },
    ...[true, false].map((isChunked) => ({ method: 'POST', body: 'too long', isChunked })),
  ),
  compress: using({ compress: {} }, { headers: { 'Accept-Encoding': 'gzip' } }),
  retry: using({ retry: { attempts: 2 } }, { headers: { 'Want-Status': '502' } }),
  chain: {
    middlewares: [strip, add, { chain: { middlewares: [{ name: 'chain-0' }, { name: 'chain-1' }] } }],
    routes: [{ uses: [2, 1] }],
  },
  ingress: { ingresses: [{ path: '/api', router: { entrypoints: 'web' } }] },
  'ingress-strip': {
    middlewares: [strip, mark('a')],
    ingresses: [
      { path: '/api', uses: [0, 1] },
      { to: 'second', uses: [1] },
    ],
  },
  'ingress-redirect': { middlewares: [toHttps], ingresses: [{ uses: [0] }] },
  'ingress-twins': {
    middlewares: [toHttps, auth],
    ingresses: [
      { uses: [0], router: { entrypoints: 'web' } },
      { uses: [1], router: { entrypoints: 'websecure', tls: 'true' } },
    ],
  },
  'ingress-secure': { middlewares: [auth], ingresses: [{ uses: [0], router: { tls: 'true' } }] },
  'ingress-priority': { middlewares: [add], ingresses: [{ path: '/api' }, { uses: [0], router: { priority: '900' } }] },
  'ingress-matcher': {
    middlewares: [add],
    ingresses: [
      { path: '/api/[0-9]+', type: 'ImplementationSpecific', uses: [0], router: { pathmatcher: 'PathRegexp' } },
    ],
  },
  'ingress-exact': {
    middlewares: [auth],
    ingresses: [{ path: '/api', type: 'Exact', uses: [0] }],
    routes: [{ match: '@ && PathPrefix(`/`)' }],
  },
  'ingress-mixed': { middlewares: [auth], ingresses: [{}], routes: [{ match: api, uses: [0] }] },
  'ingress-missing': { ingresses: [{ path: '/api', uses: [9] }, {}] },
}
