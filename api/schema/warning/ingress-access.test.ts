import { expect, test } from 'bun:test'
import { accessRulesOf, serviceAccessRule } from './ingress-access.ts'

const nginx = 'nginx.ingress.kubernetes.io/'
const traefik = 'traefik.ingress.kubernetes.io/'
const snippet = `${nginx}configuration-snippet`
const closes = (key: string, value: string, more = {}) => accessRulesOf({ [key]: value, ...more }).unenforced.length > 0

test.each([
  [`${nginx}server-snippet`, 'location /admin { deny all; }'],
  [snippet, 'allow 192.0.2.0/24'],
  [snippet, '# it\'s internal\nadd_header a "b;#";"deny"\tall;'],
  [snippet, 'if ($request_uri ~ ^/x){return 403;}'],
  [snippet, 'if ($remote_addr != 192.0.2.1) { return 302 https://example.org; }'],
  [snippet, 'if ($http_x_token != "s") { if ($host) { rewrite ^ /login; } }'],
  [snippet, 'location ~* ^/actuator { return 302 /; }'],
  [snippet, 'add_header a "b; deny all;'],
  [snippet, 'auth_request /check;'],
  [snippet, 'access_by_lua_block { ngx.exit(403) }'],
  [`${nginx}modsecurity-snippet`, 'SecRule REMOTE_ADDR "!@ipMatch 192.0.2.1" \\\n "id:1,phase:1,deny"'],
  ['nginx.org/location-snippets', 'limit_except GET { deny all; }'],
  ['haproxy.org/backend-config-snippet', 'option forwardfor\nhttp-request deny if { path_beg /x }'],
  ['haproxy-ingress.github.io/config-backend', 'http-request redirect location / unless { src 192.0.2.1 }'],
  ['haproxy.org/allow-list', 'patterns/office'],
  ['haproxy.com/auth-type', 'basic-auth'],
  ['haproxy-ingress.github.io/oauth', 'oauth2_proxy'],
  ['nginx.com/jwt-key', 'keys'],
  ['nginx.org/policies', 'office-only'],
  ['konghq.com/plugins', 'key-auth'],
  ['k8s.apisix.apache.org/auth-uri', 'http://sso.test'],
  ['alb.ingress.kubernetes.io/auth-type', 'oidc'],
  ['alb.ingress.kubernetes.io/scheme', 'internal'],
  ['ingress.pomerium.io/policy', '- allow: {}'],
  [`${traefik}service.middlewares`, 'default-auth@kubernetescrd'],
  [`${traefik}router.entrypoints`, 'web,intranet'],
  [`${nginx}proxy-ssl-verify`, 'on'],
  [`${nginx}auth-type`, 'basic'],
  ['haproxy.org/auth-tls-secret', 'default/ca'],
  [`${nginx}modsecurity-snippet`, 'SecRuleEngine On'],
  [`${nginx}denylist-source-range`, '192.0.2.0/33'],
])('%s: %j closes the site', (key, value) => expect(closes(key, value)).toBe(true))

test.each([
  [snippet, 'more_set_headers "X-Frame-Options: DENY"; add_header X-Note "a; deny all"; # deny all;'],
  [snippet, 'allow all; auth_basic off; proxy_set_header Upgrade $http_upgrade;'],
  [snippet, 'if ($http_x_forwarded_proto = http) { return 301 https://$host$request_uri; }'],
  [snippet, 'if ($request_method = OPTIONS) { return 204; } rewrite ^/old/(.*) /new/$1 permanent;'],
  [`${nginx}server-snippet`, 'location /admin { expires off; } location = /.well-known/caldav { return 301 /dav; }'],
  ['haproxy.org/backend-config-snippet', 'http-request redirect scheme https unless { ssl_fc }\n# http-request deny'],
  [`${nginx}auth-url`, ' '],
  [`${nginx}proxy-ssl-verify`, 'false'],
  [`${nginx}limit-whitelist`, '192.0.2.1'],
  [`${traefik}router.middlewares`, ''],
  [`${traefik}router.entrypoints`, 'web, websecure'],
  ['alb.ingress.kubernetes.io/auth-type', 'none'],
  ['alb.ingress.kubernetes.io/scheme', 'internet-facing'],
  ['example.org/policy', 'any'],
])('%s: %j asks for no protection', (key, value) => expect(closes(key, value)).toBe(false))

test('a rule is judged together with the annotations that it depends on', () => {
  const basic = { [`${nginx}auth-type`]: 'basic' }
  expect(closes(`${nginx}auth-secret`, 'users', basic)).toBe(false)
  expect(closes(`${nginx}auth-secret`, 'users', { ...basic, [`${nginx}ssl-passthrough`]: 'true' })).toBe(true)
  expect(closes(`${nginx}auth-tls-secret`, 'ca', { [`${nginx}auth-tls-verify-client`]: 'off' })).toBe(false)
  expect(closes('haproxy.org/whitelist', '192.0.2.1', { [`${nginx}whitelist-source-range`]: '192.0.2.2' })).toBe(true)
})

test("other controllers' address lists are enforced on an Ingress, and close a Service", () => {
  const annotations = {
    'haproxy.org/whitelist': '192.0.2.0/24, 2001:db8::/32',
    'haproxy.org/deny-list': '192.0.2.1',
    [`${nginx}blacklist-source-range`]: '192.0.2.2',
  }
  expect(accessRulesOf(annotations)).toMatchObject({
    allowFrom: ['192.0.2.0/24', '2001:db8::/32'],
    denyFrom: ['192.0.2.1', '192.0.2.2'],
    unenforced: [],
  })
  expect(serviceAccessRule(annotations)?.key).toBe('haproxy.org/deny-list')
})
