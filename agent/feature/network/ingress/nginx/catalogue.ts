/** The documented annotations and ConfigMap keys of ingress-nginx. A test compares the lists with what is read. */
import { byName, closes, ignored, supported } from '../model/catalogue.ts'

const ownNamespace = 'The object must be in the namespace of the Ingress.'
const destination = 'A host outside the namespace must be [allowed](ingress.md#destinations-outside-the-namespace).'
const streamed = 'Bodies are streamed.'
const retries = 'A request gets [up to four attempts](ingress.md#retries-and-cancellation).'
const noFirewall = 'There is no web application firewall.'

const common = [
  ignored('proxy-buffering proxy-request-buffering', streamed, 'off'),
  ignored('client-body-buffer-size proxy-buffers-number proxy-busy-buffers-size proxy-max-temp-file-size', streamed),
  ignored('proxy-http-version', '', '1.1'),
  ignored('proxy-next-upstream-timeout proxy-next-upstream-tries', retries),
  ignored('load-balance', '', 'round_robin'),
  ignored('service-upstream', 'Requests go directly to the pods.', 'false'),
  ignored('limit-rate limit-rate-after', 'Bandwidth is not limited.', '0'),
  ignored('ssl-ciphers', 'TLS 1.2 uses ECDHE with AES-GCM or ChaCha20.'),
  ignored('use-port-in-redirects enable-opentelemetry enable-opentracing', '', 'false'),
  ignored('relative-redirects', 'A redirect to a path stays relative.', 'true'),
  ignored('opentelemetry-operation-name opentelemetry-trust-incoming-span opentracing-trust-incoming-span'),
  ignored('enable-modsecurity', noFirewall, 'false'),
  closes('modsecurity-snippet', 'Only if it turns on blocking. Otherwise it is ignored.'),
  closes(
    'server-snippet stream-snippet',
    'Only if it [restricts access](ingress-annotations.md#access-rules). Otherwise it is ignored.',
  ),
]

export const annotationCatalogue = byName([
  ...common,
  supported(`affinity session-cookie-name session-cookie-path session-cookie-domain session-cookie-max-age session-cookie-secure
    session-cookie-samesite allowlist-source-range whitelist-source-range denylist-source-range satisfy app-root rewrite-target
    auth-realm auth-secret-type auth-method auth-signin auth-signin-redirect-param auth-response-headers auth-request-redirect
    auth-always-set-cookie enable-global-auth auth-tls-verify-client auth-tls-verify-depth auth-tls-error-page auth-tls-match-cn
    auth-tls-pass-certificate-to-upstream canary-by-cookie canary-by-header canary-by-header-pattern canary-by-header-value
    canary-weight canary-weight-total enable-cors cors-allow-credentials cors-allow-headers cors-allow-methods cors-allow-origin
    cors-expose-headers cors-max-age disable-proxy-intercept-errors force-ssl-redirect ssl-redirect ssl-passthrough
    from-to-www-redirect permanent-redirect permanent-redirect-code temporal-redirect temporal-redirect-code limit-allowlist
    limit-whitelist limit-burst-multiplier mirror-host proxy-connect-timeout proxy-redirect-to proxy-ssl-name upstream-hash-by
    upstream-vhost x-forwarded-prefix default-backend`),
  supported(
    'proxy-next-upstream',
    'Without `error`, as in `off`, no request is [sent twice](ingress.md#retries-and-cancellation). Other conditions have no effect.',
  ),
  supported('canary', 'A canary uses the `affinity` and `upstream-hash-by` of its main Ingress.'),
  supported('session-cookie-expires', 'Sets `Max-Age`.'),
  supported('auth-type', '`digest` closes the site.'),
  supported('auth-secret auth-proxy-set-headers custom-headers proxy-ssl-secret', ownNamespace),
  supported('auth-tls-secret', `${ownNamespace} Each rule needs a host.`),
  supported('auth-url', `${destination} The host is fixed or \`$host\`.`),
  supported('auth-snippet', 'Only `proxy_set_header`. Other directives close the site.'),
  supported('configuration-snippet', 'Only [snippets that set headers](ingress-annotations.md#snippets).'),
  supported('backend-protocol', '`HTTP`, `HTTPS`, `GRPC` and `GRPCS`.'),
  supported(
    'custom-http-errors',
    "Needs `default-backend`. Replaces only the pods' responses, with pages of up to 20 KiB.",
  ),
  supported('enable-access-log', 'The [access log](ingress.md#access-log) is off by default.'),
  supported(
    'limit-connections limit-rps limit-rpm',
    'Each node counts separately. A change of routes resets the counters.',
  ),
  supported('mirror-target', `The path must be \`$request_uri\`. ${destination}`),
  supported('proxy-body-size', 'There is no limit by default.'),
  supported('proxy-buffer-size', 'Up to 64 KiB. The ConfigMap key can allow more.'),
  supported('proxy-cookie-domain proxy-cookie-path', 'Without variables or regular expressions.'),
  supported(
    'proxy-redirect-from',
    'Without variables or regular expressions. It rewrites `Location`, but not `Refresh`.',
  ),
  supported('proxy-read-timeout proxy-send-timeout', 'The longer of the two timeouts applies to both.'),
  supported('proxy-ssl-verify', '`on` needs `proxy-ssl-secret`.'),
  supported('server-alias', 'Without regular expressions. An alias does not reserve its name.'),
  supported('use-regex', "Like `rewrite-target`, it applies to all of the namespace's paths of the host."),
  ignored('affinity-mode', '', 'persistent'),
  ignored('affinity-canary-behavior', 'Weights apply to each request.', 'legacy'),
  ignored('session-cookie-change-on-failure preserve-trailing-slash ssl-prefer-server-ciphers', '', 'true'),
  ignored(
    `session-cookie-conditional-samesite-none session-cookie-partitioned enable-rewrite-log http2-push-preload
    upstream-hash-by-subset auth-keepalive-share-vars enable-influxdb`,
    '',
    'false',
  ),
  ignored('mirror-request-body proxy-ssl-server-name', '', 'on'),
  ignored('connection-proxy-header', '', 'keep-alive'),
  ignored('auth-cache-duration auth-cache-key', 'Every request is checked.'),
  ignored('auth-keepalive auth-keepalive-requests auth-keepalive-timeout', 'Connections are always reused.'),
  ignored('enable-owasp-core-rules modsecurity-transaction-id', noFirewall, 'false'),
  ignored(`fastcgi-index fastcgi-params-configmap proxy-ssl-ciphers proxy-ssl-protocols proxy-ssl-verify-depth
    upstream-hash-by-subset-size global-rate-limit global-rate-limit-window global-rate-limit-key global-rate-limit-ignored-cidrs
    influxdb-measurement influxdb-port influxdb-host influxdb-server-name`),
])

/** ConfigMap keys that are the defaults of the annotations with the same names. */
export const annotationDefaults = supported(
  `proxy-body-size proxy-connect-timeout proxy-read-timeout proxy-send-timeout proxy-cookie-domain proxy-cookie-path
  proxy-next-upstream proxy-redirect-from proxy-redirect-to ssl-redirect force-ssl-redirect`,
  'The default of the annotation.',
)

export const globalAuthKeys = supported(
  `global-auth-url global-auth-method global-auth-signin global-auth-signin-redirect-param global-auth-response-headers
  global-auth-request-redirect global-auth-snippet global-auth-always-set-cookie`,
  'Like the annotation, for Ingresses without `auth-url`.',
)

export const settingCatalogue = byName([
  ...common,
  annotationDefaults,
  globalAuthKeys,
  supported('allowlist-source-range whitelist-source-range denylist-source-range', annotationDefaults.note),
  supported(`block-cidrs block-user-agents block-referers hide-headers use-gzip gzip-types http-redirect-code limit-req-status-code
    limit-conn-status-code no-auth-locations no-tls-redirect-locations generate-request-id proxy-add-original-uri-header
    hsts-max-age hsts-include-subdomains hsts-preload`),
  supported('add-headers proxy-set-headers', 'The ConfigMap must be in the same namespace as the settings.'),
  supported('hsts', 'Off unless one of the `hsts` keys is set.'),
  supported(
    'use-forwarded-headers enable-real-ip forwarded-for-header compute-full-forwarded-for proxy-real-ip-cidr use-proxy-protocol',
    'See [trusted proxies](ingress.md#trusted-proxies). Also applies to Gateways.',
  ),
  supported(
    'disable-access-log',
    '`false` turns on the [access log](ingress.md#access-log). Also applies to Gateways.',
  ),
  supported(
    'proxy-buffer-size large-client-header-buffers',
    'Raises the limit of all request and response headers, up to 256 KiB.',
  ),
  supported('max-worker-connections', 'The limit of client connections per node.'),
  supported('ssl-protocols', 'TLS 1.2 can be turned off. Earlier versions cannot be turned on.'),
  supported(
    'allowed-destinations',
    "Skein's own key: [destinations](ingress.md#destinations-outside-the-namespace) for all namespaces.",
  ),
  supported(
    'header-spellings',
    "Skein's own key: more [header names](ingress.md#letter-case-of-header-names), separated by commas.",
  ),
  closes('main-snippet http-snippet location-snippet', common.at(-1)!.note),
  closes('bind-address', 'The proxy listens on all addresses. Use a firewall instead.', '0.0.0.0'),
  ignored(
    'use-http2 allow-backend-server-header enable-underscores-in-headers ssl-session-tickets ssl-session-cache',
    '',
    'true',
  ),
  ignored(
    `server-tokens enable-brotli use-geoip use-geoip2 enable-ocsp ssl-early-data ssl-reject-handshake retry-non-idempotent
    allow-cross-namespace-resources strict-validate-path-type disable-ipv6 enable-syslog enable-owasp-modsecurity-crs`,
    '',
    'false',
  ),
  ignored(
    `allow-snippet-annotations annotations-risk-level annotation-value-word-blocklist global-allowed-response-headers`,
    'Annotations cannot run code or read files, so they are not filtered.',
  ),
  ignored(`access-log-params access-log-path http-access-log-path stream-access-log-path enable-access-log-for-default-backend
    enable-auth-access-log disable-http-access-log disable-stream-access-log error-log-path error-log-level log-format-escape-none
    log-format-escape-json log-format-upstream log-format-stream skip-access-log-urls syslog-host syslog-port debug-connections
    client-header-buffer-size client-header-timeout client-body-timeout disable-ipv6-dns ignore-invalid-headers
    http2-max-field-size http2-max-header-size http2-max-requests http2-max-concurrent-streams keep-alive keep-alive-requests
    enable-multi-accept enable-aio-write enable-serial-reloads max-worker-open-files map-hash-bucket-size reuse-port
    nginx-status-ipv4-whitelist nginx-status-ipv6-whitelist server-name-hash-max-size server-name-hash-bucket-size
    proxy-headers-hash-max-size proxy-headers-hash-bucket-size variables-hash-bucket-size variables-hash-max-size
    ssl-ecdh-curve ssl-dh-param ssl-session-cache-size ssl-session-ticket-key ssl-session-timeout ssl-buffer-size
    enable-dynamic-tls-records proxy-protocol-header-timeout forwarded-for-proxy-protocol-header geoip2-autoreload-in-minutes
    brotli-level brotli-min-length brotli-types gzip-disable gzip-level gzip-min-length worker-processes worker-cpu-affinity
    worker-shutdown-timeout upstream-keepalive-connections upstream-keepalive-time upstream-keepalive-timeout
    upstream-keepalive-requests limit-conn-zone-variable proxy-stream-timeout proxy-stream-next-upstream
    proxy-stream-next-upstream-timeout proxy-stream-next-upstream-tries proxy-stream-responses custom-http-errors
    disable-proxy-intercept-errors global-auth-cache-key global-auth-cache-duration lua-shared-dicts plugins default-type
    proxy-ssl-location-only grpc-buffer-size-kb opentelemetry-config otlp-collector-host otlp-collector-port otel-service-name
    otel-sampler otel-sampler-ratio otel-sampler-parent-based otel-max-queuesize otel-schedule-delay-millis
    otel-max-export-batch-size zipkin-collector-host zipkin-collector-port zipkin-service-name zipkin-sample-rate
    jaeger-collector-host jaeger-collector-port jaeger-service-name jaeger-sampler-type jaeger-sampler-param`),
])
