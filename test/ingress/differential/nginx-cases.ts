/** Sets of annotations, each for the host `NAME.test`, with the requests that it gets in addition to the common ones. */
import { type IngressSketch, nodeAddress } from '../../../agent/feature/network/ingress/test/proxy-lab.ts'
import type { Probe } from './exchange.ts'

type Values = Record<string, string>
/** `client` names a client certificate. */
export type Request = string | (Partial<Probe> & { client?: string })
type Case = [ingresses: IngressSketch[], ...requests: Request[]]

const at = (
  path: string,
  annotations: Values = {},
  service = 'app',
  type = 'ImplementationSpecific',
): IngressSketch => ({ annotations, paths: [[path, type, service]] })
const root = (annotations: Values = {}) => [at('/', annotations)]
const secure = (annotations: Values = {}) => [{ ...at('/', annotations), secretName: 'site' }]
const rewrite = (path: string, target: string, more: Values = {}): Case => [
  [at(path, { 'rewrite-target': target, ...more })],
  ...`/app/ /apple /app/a%2Fb /app/a%3Fb%23c /app/%C3%A4 /app/a+b&c;d /app/100%25 /app//x /app/x/../y /app/x? /app/a%0d%0ab /app/it's /app/x?a=%26%20`.split(
    ' ',
  ),
]
const having = (name: string, ...values: string[]) =>
  values.map((value) => ({ path: '/app/x?y=1&z', headers: { [name]: value } }))

export const commonRequests: Request[] = [
  ...'/ /app /APP/Page /app/x/y?a=1&b=2 /app/a%20b /other/'.split(' '),
  { method: 'POST', path: '/app/form', body: 'a=1' },
  {
    path: '/app/x',
    headers: { 'X-Forwarded-For': '192.0.2.9', 'X-Scheme': 'ftp', 'X-Request-ID': 'given', Proxy: 'x' },
  },
]

export const configMaps = {
  'default/extra': { 'X-Frame-Options': 'DENY', 'X-Text': "100% %[src] #1 'a'" },
  'default/for-auth': { 'X-Extra': '$request_method $host' },
  'kube-system/to-pods': { 'X-Seen-As': '$scheme://$host$uri$is_args$args' },
  'kube-system/to-clients': { 'X-Served': '$host' },
}

const [near, far] = [`${nodeAddress}/32`, '192.0.2.0/24']
const basic = { 'auth-type': 'basic', 'auth-secret': 'users', 'auth-realm': 'Staff only' }
const logins = having(
  'Authorization',
  'Bearer x',
  ...['apr1', '1', '5', '6', 'plain', 'salted', 'nobody'].flatMap((user) =>
    ['secret', 'wrong'].map((password) => `Basic ${btoa(`${user}:${password}`)}`),
  ),
)
const guard = {
  'auth-url': 'http://guard.default.svc.cluster.local/verify',
  'auth-response-headers': 'Remote-User, Remote-Groups, X-Asked',
}
const sessions: Request[] = [
  ...having('Cookie', 's=200', 's=204', 's=302', 's=403', 's=404', 's=500'),
  {
    method: 'POST',
    body: 'text',
    headers: { Cookie: 's=200', 'Remote-User': 'root', 'Remote-Groups': 'admins', Remote_User: 'root' },
  },
  { headers: { Cookie: 's=200', 'Want-Status': '404' } },
]
const mtls = { 'auth-tls-secret': 'default/ca' }
const clients = [{ tls: {} }, ...['ann', 'stranger', 'second', 'third'].map((client) => ({ client }))]
const origins = having('Origin', 'https://a.test', 'https://x.b.test', 'https://x.y.b.test', 'https://c.test').flatMap(
  (one) => [one, { ...one, method: 'OPTIONS' }],
)
const uploads = (limit: number) =>
  [limit, limit + 1].flatMap((size) =>
    [false, true].map((isChunked) => ({ method: 'PUT', body: 'x'.repeat(size), isChunked })),
  )
const admin =
  '/admin /ADMIN /Admin/x /administrator /%61dmin //admin /x/../admin /admin/../x /admin%2Fx /admin/..%2Fx /a%2Fb/../admin'.split(
    ' ',
  )
const odd =
  '/%7Euser /a%2Fb /a/..%2Fb /a/../b /a/./b /a/%2e%2e/b //a//b /../a /%zz /% /%00 /a?b=%zz /a?b=../c /a;b=c /a|b /{a} /a\\b /[a]^` /"<>" /.hidden /a%25 /a? /ä /a?q=ä /a#b /https://a.test/b'.split(
    ' ',
  )
const forwarded = [
  ...having(
    'X-Forwarded-For',
    '198.51.100.7',
    '192.0.2.1, 198.51.100.7',
    '192.0.2.1, 10.9.0.1',
    '2001:db8::1',
    '192.0.2.1, unknown',
  ),
  { headers: { 'X-Forwarded-Proto': 'https', 'X-Forwarded-Port': '443', 'X-Forwarded-Host': 'front.test' } },
]

const withoutSettings: Record<string, Case> = {
  plain: [
    root(),
    ...odd,
    ...uploads(1024 * 1024),
    { method: 'HEAD' },
    { method: 'PROPFIND' },
    { headers: { X_Custom: '1', Forwarded: 'for=x' } },
    { headers: { Host: 'PLAIN.test:80' } },
  ],
  types: [
    [at('/app', {}, 'app', 'Prefix'), at('/app/x', {}, 'second', 'Exact'), at('/other/', {}, 'second')],
    '/apple',
    '/app/x/',
    '/other',
  ],
  guarded: [[...root(), at('/admin', { 'allowlist-source-range': far }, 'second', 'Prefix')], ...admin],
  regex: [[at('/app/[a-z]{1,3}$', { 'use-regex': 'true' }), at('/app/.*', {}, 'second')], '/app/ABC', '/app/abcd'],
  'regex-scope': [
    [at('/.*', { 'use-regex': 'true' }), at('/admin', { 'whitelist-source-range': far }, 'second', 'Prefix')],
    ...admin,
  ],
  'regex-exact': [[at('/other', { 'rewrite-target': '/' }), at('/app', {}, 'second', 'Exact')], '/apple'],
  'regex-dot': [[at('/a.p', { 'use-regex': 'true' }, 'app', 'Prefix')]],
  'regex-root': [[at('/', { 'use-regex': 'true' }, 'app', 'Exact')]],
  strip: rewrite('/app(/|$)(.*)', '/$2'),
  'to-root': rewrite('/app', '/'),
  'to-itself': rewrite('/app', '/app'),
  swap: rewrite("/(app)(/x)?/([^/,']*)", '/$3/$1$2'),
  'to-query': rewrite('/app/(.*)', '/index.php?title=$1'),
  'no-query': rewrite('/app/(.*)', '/$1?'),
  'to-url': rewrite('/app/(.*)', 'https://new.test/$1'),
  'to-scheme': rewrite('/app/(.*)', '$scheme://$host/new?from=$1'),
  'to-host': rewrite('/app/(.*)', '/sites/$host/$1'),
  'to-uri': rewrite('/', '/base$uri'),
  prefix: rewrite('/(app)/(.*)', '/$2', { 'x-forwarded-prefix': '/$1' }),
  'app-root': [root({ 'app-root': '/app' }), '/?a=1'],
  permanent: [root({ 'permanent-redirect': 'https://new.test' })],
  'permanent-uri': [
    secure({ 'permanent-redirect': '$scheme://www.$host$request_uri', 'permanent-redirect-code': '308' }),
  ],
  'permanent-group': [
    [at('/app/(\\w*)', { 'use-regex': 'true', 'permanent-redirect': 'https://new.test/$1$is_args$args' })],
  ],
  temporal: [
    root({ 'temporal-redirect': 'https://new.test/?a=$arg_a&c=$cookie_c', 'temporal-redirect-code': '307' }),
    ...having('Cookie', 'b=1; c=2'),
  ],
  tls: [secure(), { tls: {} }],
  'tls-optional': [secure({ 'ssl-redirect': 'false' }), { tls: {} }],
  forced: [root({ 'force-ssl-redirect': 'true', 'preserve-trailing-slash': 'true' }), ...forwarded],
  challenge: [[...secure(basic), at('/.well-known/acme-challenge/', basic)], '/.well-known/acme-challenge/token'],
  bare: [root({ 'from-to-www-redirect': 'true' }), { host: 'www.bare.test' }, { host: 'www.bare.test', path: '/a?b' }],
  alias: [
    root({ 'server-alias': 'second.example, *.third.example' }),
    { host: 'second.example' },
    { host: 'a.third.example' },
    { host: 'fourth.example' },
  ],
  vhost: [root({ 'upstream-vhost': '$service_name.$namespace.svc' })],
  allowed: [root({ 'allowlist-source-range': `${far}, ${near}` })],
  denied: [root({ 'allowlist-source-range': '10.0.0.0/8', 'denylist-source-range': near })],
  'denied-tls': [secure({ 'allowlist-source-range': far }), { tls: {} }],
  basic: [root(basic), ...logins],
  'any-near': [root({ ...basic, ...guard, satisfy: 'any', 'allowlist-source-range': near }), ...sessions],
  'any-far': [root({ ...basic, satisfy: 'any', 'allowlist-source-range': far }), ...logins],
  'any-guard': [root({ ...guard, satisfy: 'any', 'allowlist-source-range': far }), ...sessions],
  'all-far': [root({ ...basic, satisfy: 'all', 'allowlist-source-range': far }), ...logins],
  auth: [root(guard), ...sessions],
  signin: [root({ ...guard, 'auth-signin': 'https://login.test/' }), ...sessions],
  'signin-query': [
    root({
      ...guard,
      'auth-signin': 'https://login.test?rm=$request_method',
      'auth-signin-redirect-param': 'next',
      'auth-method': 'POST',
    }),
    ...sessions,
  ],
  'auth-headers': [
    root({
      ...guard,
      'auth-proxy-set-headers': 'default/for-auth',
      'auth-always-set-cookie': 'true',
      'auth-request-redirect': '/back',
    }),
    ...sessions,
  ],
  'auth-snippet': [
    root({
      ...guard,
      'auth-url': 'http://guard.default.svc/v?u=$request_uri',
      'auth-snippet': 'proxy_set_header X-Extra $http_host;',
    }),
    ...sessions,
  ],
  oauth2: [
    [
      ...root({
        'auth-url': 'http://$host/oauth2/auth',
        'auth-signin': 'https://$host/oauth2/start?rd=$escaped_request_uri',
      }),
      at('/oauth2', {}, 'guard'),
    ],
    ...sessions,
  ],
  mtls: [
    [...secure({ ...mtls, 'auth-tls-pass-certificate-to-upstream': 'true' }), at('/other')],
    ...clients,
    { tls: {}, path: '/other' },
  ],
  'mtls-optional': [
    secure({ ...mtls, 'auth-tls-verify-client': 'optional', 'auth-tls-verify-depth': '2' }),
    ...clients,
    { tls: {}, headers: { 'ssl-client-subject-dn': 'CN=root' } },
  ],
  'mtls-page': [secure({ ...mtls, 'auth-tls-error-page': 'https://help.test/' }), ...clients],
  'mtls-plain': [secure({ ...mtls, 'ssl-redirect': 'false', 'auth-tls-match-cn': 'CN=(ann|ben)' }), ...clients],
  cors: [root({ 'enable-cors': 'true' }), ...origins],
  'cors-list': [
    root({
      'enable-cors': 'true',
      'cors-allow-origin': 'https://a.test, https://*.b.test',
      'cors-allow-credentials': 'false',
      'cors-expose-headers': 'X-A',
      'cors-max-age': '60',
    }),
    ...origins,
  ],
  'cors-basic': [
    root({ ...basic, 'enable-cors': 'true', 'cors-allow-methods': 'GET', 'cors-allow-headers': 'X-B' }),
    ...origins,
  ],
  small: [root({ 'proxy-body-size': '1k' }), ...uploads(1024)],
  large: [root({ 'proxy-body-size': '300k' }), ...uploads(300 * 1024)],
  rate: [root({ 'limit-rpm': '1' })],
  headers: [root({ 'custom-headers': 'default/extra' }), ...having('Want-Header', 'X-Frame-Options: SAMEORIGIN')],
  snippet: [
    root({
      'configuration-snippet':
        'more_set_headers "X-A: $host; b" "X-Gone:";\nproxy_set_header X-B $arg_a; add_header X-C c always;',
    }),
    ...having('Want-Header', 'X-Gone: 1 | X-C: pod'),
  ],
  cookies: [
    root({ 'proxy-cookie-path': '/in/ /out/', 'proxy-cookie-domain': 'pod.test cookies.test' }),
    ...having(
      'Want-Header',
      'Set-Cookie: a=1; Path=/in/x; domain=.POD.test | Set-Cookie: b=/in/; Path=/; Domain=pod.test.org',
    ),
  ],
  location: [
    root({ 'proxy-redirect-from': 'http://pod:8080/', 'proxy-redirect-to': 'https://$host/app/' }),
    ...having('Want-Header', 'Location: http://pod:8080/a?b', 'Location: http://pod:8080/', 'Location: http://c.test/'),
  ],
  empty: [[at('/', {}, 'empty')]],
  standby: [[at('/', { 'default-backend': 'errors' }, 'empty')]],
  errors: [
    root({ 'default-backend': 'errors', 'custom-http-errors': '404,503' }),
    ...having('Want-Status', '404', '500', '503'),
  ],
}

const behind = { 'use-forwarded-headers': 'true', 'proxy-real-ip-cidr': `${near},10.9.0.0/16` }

export const groups: { settings: Values; cases: Record<string, Case>; preamble?: string }[] = [
  { settings: {}, cases: withoutSettings },
  {
    settings: behind,
    cases: {
      trusted: [root(), ...forwarded],
      tunnel: [root({ 'force-ssl-redirect': 'true' }), ...forwarded],
      listed: [root({ 'allowlist-source-range': far }), ...forwarded],
    },
  },
  { settings: { ...behind, 'compute-full-forwarded-for': 'true' }, cases: { chain: [root(), ...forwarded] } },
  { settings: { ...behind, 'proxy-real-ip-cidr': far }, cases: { untrusted: [root(), ...forwarded] } },
  {
    settings: { ...behind, 'forwarded-for-header': 'CF-Connecting-IP' },
    cases: { cloudflare: [root(), ...having('CF-Connecting-IP', '198.51.100.7')] },
  },
  {
    settings: { 'use-proxy-protocol': 'true', 'proxy-real-ip-cidr': near },
    preamble: 'PROXY TCP4 198.51.100.7 192.0.2.1 4000 80\r\n',
    cases: { balanced: [root(), ...forwarded] },
  },
  {
    settings: {
      'hsts-max-age': '600',
      'http-redirect-code': '301',
      'limit-req-status-code': '429',
      'proxy-body-size': '2k',
      'hide-headers': 'X-Powered-By',
      'add-headers': 'kube-system/to-clients',
      'block-user-agents': '~*bot,Exact/1.0',
    },
    cases: {
      hsts: [secure(), { tls: {} }],
      burst: [root({ 'limit-rpm': '1', 'limit-burst-multiplier': '2' })],
      defaults: [
        root(),
        ...uploads(2048),
        ...having('Want-Header', 'X-Powered-By: PHP'),
        ...having('User-Agent', 'A-Bot/2', 'exact/1.0', 'Exact/1.01'),
      ],
    },
  },
  {
    settings: {
      'global-auth-url': guard['auth-url'],
      'whitelist-source-range': far,
      'proxy-set-headers': 'kube-system/to-pods',
    },
    cases: {
      inherited: [root(), ...sessions],
      global: [root({ 'whitelist-source-range': near }), ...sessions],
      exempt: [root({ 'whitelist-source-range': near, 'enable-global-auth': 'false' })],
    },
  },
]
