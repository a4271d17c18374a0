/**
 * An nginx configuration with the directives that ingress-nginx uses for these annotations. It shares no code with
 * Skein's translation. Endpoints and certificates are static here, while ingress-nginx chooses them in Lua.
 */
import type { IngressSketch } from '../../../agent/feature/network/ingress/test/proxy-lab.ts'

type Values = Record<string, string | undefined>
type Lines = (string | false | undefined)[]

export interface NginxWorld {
  /** Holds `site.crt`, `site.key`, `ca.crt` and `users`. */
  directory: string
  endpoints: Values
  configMaps: Record<string, Record<string, string>>
  settings: Values
}

const items = (text = '') =>
  text
    .split(',')
    .map((item) => item.trim())
    .filter(Boolean)
const block = (title: string, lines: Lines) => `${title} {\n${lines.filter(Boolean).join('\n')}\n}`
const setHeaders = (values: Values) =>
  Object.entries(values).map(([name, value]) => value !== undefined && `proxy_set_header ${name} "${value}";`)
const responseHeaders = (values: Values = {}) =>
  Object.entries(values).map(([name, value]) => value && `more_set_headers "${name}: ${value}";`)

export function nginxConfiguration(hosts: Record<string, IngressSketch[]>, world: NginxWorld): string {
  const { directory, settings } = world
  const usesProxyProtocol = settings['use-proxy-protocol']
  const listen = `listen 80 ${usesProxyProtocol ? 'proxy_protocol' : ''}; listen 443 ssl;`
  return [
    ...['ndk_http', 'ngx_http_lua', 'ngx_http_headers_more_filter'].map(
      (name) => `load_module /usr/lib/nginx/modules/${name}_module.so;`,
    ),
    `daemon off; master_process off; pid ${directory}/nginx.pid; error_log ${directory}/nginx.log; events {}`,
    block('http', [
      ...['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path ${directory}/temp;`),
      `access_log off; ssl_certificate ${directory}/site.crt; ssl_certificate_key ${directory}/site.key;`,
      'more_clear_headers Server; port_in_redirect off; proxy_http_version 1.1; proxy_buffering off;',
      'map $http_x_request_id $req_id { default $http_x_request_id; "" $request_id; }',
      'map $http_x_forwarded_for $full_chain { default "$http_x_forwarded_for, $realip_remote_addr"; "" $realip_remote_addr; }',
      block(
        'map $http_user_agent $blocked',
        items(settings['block-user-agents']).map((agent) => `${agent} 1;`),
      ),
      `real_ip_recursive on; real_ip_header ${usesProxyProtocol ? 'proxy_protocol' : (settings['forwarded-for-header'] ?? 'X-Forwarded-For')};`,
      ...items(settings['proxy-real-ip-cidr']).map((range) => `set_real_ip_from ${range};`),
      ...items(settings['hide-headers']).map((name) => `proxy_hide_header ${name};`),
      ...responseHeaders(world.configMaps[settings['add-headers'] ?? '']),
      `limit_req_status ${settings['limit-req-status-code'] ?? 503};`,
      block('server', [listen, 'return 404;']),
      ...Object.entries(hosts).flatMap(([host, ingresses]) => servers(host, ingresses, listen, world)),
    ]),
  ].join('\n')
}

function servers(host: string, ingresses: IngressSketch[], listen: string, world: NginxWorld): Lines {
  const all: Values = Object.assign({}, ...ingresses.map(({ annotations }) => annotations))
  const isRegex = all['use-regex'] || (all['rewrite-target'] && all['rewrite-target'] !== ingresses[0]!.paths![0]![0])
  const paths = ingresses.flatMap(({ paths = [], annotations = {} }) =>
    paths.flatMap(([path, type, service]) => {
      const one = { path, type, service, own: { ...world.settings, ...annotations } as Values }
      if (type !== 'Prefix' || path === '/' || annotations['use-regex'] || annotations['rewrite-target']) return [one]
      return [
        { ...one, path: path.replace(/\/?$/, '/') },
        { ...one, type: 'Exact' },
      ]
    }),
  )
  const hasTls = ingresses.some(({ secretName }) => secretName)
  const locations = paths
    .sort((one, other) => other.path.length - one.path.length)
    .flatMap(({ path, type, service, own }, id) => [
      ...helperLocations(own, id, world),
      block(`location ${isRegex ? `~* "^${path}"` : `${type === 'Exact' ? '= ' : ''}${path}`}`, [
        ...origin(own, path, hasTls),
        ...access(own, path, id, world),
        own['limit-rpm'] &&
          `limit_req zone=${host} burst=${Number(own['limit-rpm']) * Number(own['limit-burst-multiplier'] ?? 5)} nodelay;`,
        ...setHeaders(
          all['auth-tls-secret']
            ? {
                'ssl-client-verify': '$ssl_client_verify',
                'ssl-client-subject-dn': '$ssl_client_s_dn',
                'ssl-client-issuer-dn': '$ssl_client_i_dn',
                'ssl-client-cert': all['auth-tls-pass-certificate-to-upstream'] && '$ssl_client_escaped_cert',
              }
            : {},
        ),
        ...proxying(own, path, service, world),
      ]),
    ])
  return [
    all['limit-rpm'] && `limit_req_zone $binary_remote_addr zone=${host}:1m rate=${all['limit-rpm']}r/m;`,
    all['from-to-www-redirect'] &&
      block('server', [
        listen,
        `server_name www.${host};`,
        'set_by_lua_block $rest { return (ngx.var.request_uri:gsub("/$", "")) }',
        `return 308 $scheme://${host}$rest;`,
      ]),
    block('server', [
      listen,
      `server_name ${host} ${items(all['server-alias']).join(' ')}; set $namespace default; set $ingress_name ${host}-0;`,
      'if ($blocked) { return 403; }',
      all['auth-tls-secret'] &&
        `ssl_client_certificate ${world.directory}/ca.crt; ssl_verify_client ${all['auth-tls-verify-client'] ?? 'on'}; ssl_verify_depth ${all['auth-tls-verify-depth'] ?? 1};`,
      all['auth-tls-error-page'] && `error_page 495 496 = ${all['auth-tls-error-page']};`,
      all['auth-tls-match-cn'] && `if ($ssl_client_s_dn !~ ${all['auth-tls-match-cn']}) { return 403; }`,
      all['app-root'] && `if ($uri = /) { return 302 $scheme://$http_host${all['app-root']}; }`,
      ...locations,
      !paths.some(({ path }) => path === '/') && 'location / { return 404; }',
    ]),
  ]
}

const isChallenge = (path: string) => path.startsWith('/.well-known/acme-challenge')

/** What ingress-nginx does in Lua: forwarded headers, the redirect to HTTPS, and HSTS. */
function origin(own: Values, path: string, hasTls: boolean): Lines {
  const redirects = !isChallenge(path) && (own['force-ssl-redirect'] || (hasTls && own['ssl-redirect'] !== 'false'))
  const forwarded = { pass_access_scheme: 'proto', pass_port: 'port', best_http_host: 'host' }
  return [
    'set $pass_access_scheme $scheme; set $pass_port $server_port; set $best_http_host $http_host;',
    'set_by_lua_block $escaped_request_uri { return ngx.escape_uri(ngx.var.request_uri) }',
    block('rewrite_by_lua_block', [
      'local v = ngx.var',
      ...Object.entries(forwarded).map(
        ([name, header]) => own['use-forwarded-headers'] && `v.${name} = v.http_x_forwarded_${header} or v.${name}`,
      ),
      redirects &&
        `if v.pass_access_scheme == "http" then ngx.redirect("https://" .. v.host .. v.request_uri${own['preserve-trailing-slash'] ? '' : ':gsub("/$", "")'}, ${own['http-redirect-code'] ?? 308}) end`,
    ]),
    hasTls &&
      `header_filter_by_lua_block { if ngx.var.https == "on" then ngx.header["Strict-Transport-Security"] = "max-age=${own['hsts-max-age'] ?? 31536000}; includeSubDomains" end }`,
  ]
}

const authUrl = (own: Values) => own['auth-url'] ?? (own['enable-global-auth'] ? undefined : own['global-auth-url'])

function helperLocations(own: Values, id: number, { endpoints, configMaps }: NginxWorld): Lines {
  const [url, signIn, parameter = 'rd'] = [authUrl(own), own['auth-signin'], own['auth-signin-redirect-param']]
  const host = url?.split('/')[2] ?? ''
  const back = signIn?.includes(`${parameter}=`)
    ? ''
    : `${signIn?.includes('?') ? '&' : '?'}${parameter}=$pass_access_scheme://$http_host$escaped_request_uri`
  return [
    url &&
      block(`location = /_auth${id}`, [
        'internal; proxy_pass_request_body off;',
        own['auth-method'] && `proxy_method ${own['auth-method']};`,
        ...setHeaders({
          Host: host,
          'Content-Length': '',
          'X-Original-URL': '$scheme://$http_host$request_uri',
          'X-Original-Method': '$request_method',
          'X-Real-IP': '$remote_addr',
          'X-Auth-Request-Redirect': own['auth-request-redirect'] ?? '$request_uri',
          ...configMaps[own['auth-proxy-set-headers'] ?? ''],
        }),
        own['auth-snippet'],
        `set $target ${url.replace(host, host === '$host' ? '127.0.0.1' : endpoints[host.split('.')[0]!]!)}; proxy_pass $target;`,
      ]),
    signIn && block(`location @signin${id}`, ['add_header Set-Cookie $auth_cookie;', `return 302 ${signIn}${back};`]),
    ...items(own['custom-http-errors']).map((status) =>
      block(`location @error${status}`, [
        ...setHeaders({
          ...errorHeaders(status),
          Host: '$best_http_host',
          'X-Original-URI': '$request_uri',
          'X-Request-ID': '$req_id',
          'X-Forwarded-For': '$remote_addr',
        }),
        `rewrite (.*) / break; proxy_pass http://${endpoints[own['default-backend']!]};`,
      ]),
    ),
  ]
}

const errorHeaders = (status: string) => ({
  'X-Code': status,
  'X-Format': '$http_accept',
  'X-Namespace': '$namespace',
  'X-Ingress-Name': '$ingress_name',
  'X-Service-Name': '$service_name',
  'X-Service-Port': '80',
})

function access(own: Values, path: string, id: number, { directory }: NginxWorld): Lines {
  const allowed = items(own['allowlist-source-range'] ?? own['whitelist-source-range'])
  const authentication = [
    own['auth-type'] &&
      `auth_basic "${own['auth-realm']}"; auth_basic_user_file ${directory}/users; proxy_set_header Authorization "";`,
    authUrl(own) &&
      `auth_request /_auth${id}; auth_request_set $auth_cookie $upstream_http_set_cookie; add_header Set-Cookie $auth_cookie ${own['auth-always-set-cookie'] ? 'always' : ''};`,
    ...items(own['auth-response-headers']).map(
      (name, at) =>
        `auth_request_set $auth${at} $upstream_http_${name.toLowerCase().replaceAll('-', '_')}; proxy_set_header ${name} $auth${at};`,
    ),
    own['auth-signin'] && `error_page 401 = @signin${id};`,
  ]
  return [
    ...items(own['denylist-source-range']).map((range) => `deny ${range};`),
    ...allowed.map((range) => `allow ${range};`),
    allowed.length > 0 && 'deny all;',
    ...(own['enable-cors'] ? cors(own) : []),
    ...(isChallenge(path) ? [] : authentication),
    `satisfy ${own.satisfy ?? 'all'};`,
  ]
}

function cors(own: Values): Lines {
  const origins = items(own['cors-allow-origin']).map((one) => one.replaceAll('.', '\\.').replace('*', '[A-Za-z0-9-]+'))
  const headers = responseHeaders({
    'Access-Control-Allow-Origin': origins.length > 0 ? '$http_origin' : '*',
    'Access-Control-Allow-Credentials': own['cors-allow-credentials'] === 'false' ? undefined : 'true',
    'Access-Control-Allow-Methods': own['cors-allow-methods'] ?? 'GET, PUT, POST, DELETE, PATCH, OPTIONS',
    'Access-Control-Allow-Headers':
      own['cors-allow-headers'] ??
      'DNT,Keep-Alive,User-Agent,X-Requested-With,If-Modified-Since,Cache-Control,Content-Type,Range,Authorization',
    'Access-Control-Expose-Headers': own['cors-expose-headers'],
    'Access-Control-Max-Age': own['cors-max-age'] ?? '1728000',
  })
  return [
    origins.length > 0
      ? `set $cors ""; if ($http_origin ~* "(${origins.join('|')})$") { set $cors $request_method; }`
      : 'set $cors $request_method;',
    block('if ($cors = OPTIONS)', [...headers, 'return 204;']),
    block('if ($cors)', headers),
  ]
}

function proxying(own: Values, path: string, service: string, { endpoints, configMaps }: NginxWorld): Lines {
  const endpoint = endpoints[service] ?? endpoints[own['default-backend'] ?? '']
  return [
    `set $service_name ${service}; client_max_body_size ${own['proxy-body-size'] ?? '1m'};`,
    ...setHeaders({
      Host: own['upstream-vhost'] ?? '$best_http_host',
      'X-Request-ID': '$req_id',
      'X-Real-IP': '$remote_addr',
      'X-Forwarded-For': own['compute-full-forwarded-for'] ? '$full_chain' : '$remote_addr',
      'X-Forwarded-Host': '$best_http_host',
      'X-Forwarded-Port': '$pass_port',
      'X-Forwarded-Proto': '$pass_access_scheme',
      'X-Forwarded-Scheme': '$pass_access_scheme',
      'X-Scheme': '$pass_access_scheme',
      'X-Original-Forwarded-For': `$http_${(own['forwarded-for-header'] ?? 'x-forwarded-for').replaceAll('-', '_')}`,
      'X-Forwarded-Prefix': own['x-forwarded-prefix'],
      Proxy: '',
      ...configMaps[own['proxy-set-headers'] ?? ''],
      ...(!endpoints[service] && errorHeaders('503')),
    }),
    ...responseHeaders(configMaps[own['custom-headers'] ?? '']),
    `proxy_cookie_domain ${own['proxy-cookie-domain'] ?? 'off'}; proxy_cookie_path ${own['proxy-cookie-path'] ?? 'off'};`,
    `proxy_redirect ${own['proxy-redirect-from'] ?? 'off'} ${own['proxy-redirect-to'] ?? ''};`,
    own['configuration-snippet'],
    own['custom-http-errors'] && 'proxy_intercept_errors on;',
    ...items(own['custom-http-errors']).map((status) => `error_page ${status} = @error${status};`),
    own['temporal-redirect'] && `return ${own['temporal-redirect-code'] ?? 302} ${own['temporal-redirect']};`,
    own['permanent-redirect'] && `return ${own['permanent-redirect-code'] ?? 301} ${own['permanent-redirect']};`,
    own['rewrite-target'] && own['rewrite-target'] !== path && `rewrite "(?i)${path}" ${own['rewrite-target']} break;`,
    endpoint ? `proxy_pass http://${endpoint};` : 'return 503;',
  ]
}
