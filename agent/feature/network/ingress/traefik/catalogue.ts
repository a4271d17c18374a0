/** Every documented option of Traefik's Kubernetes providers. `ignoredFields` enforces the lists of fields. */
import { byName, closes, ignored, supported } from '../model/catalogue.ts'

const below = (parent: string, names: string) => names.replace(/\S+/g, (name) => `${parent}.${name}`)

const entryPoints =
  '`web` or `http` is port 80, and `websecure` or `https` is port 443. Any other name closes the route.'
const resolver =
  'Names a [certificate issuer](../tasks/ingress-and-tls.md#get-a-certificate-from-lets-encrypt). If there is none of that name, the default applies.'
const domains = 'The certificate is issued for the hosts of the routes.'
const transport = "The proxy does not verify a pod's certificate, and presents none."
const toPods = 'The proxy connects to the pods directly.'
const strategy = 'Configure [trusted proxies](ingress.md#proxy-settings) instead.'
const ownHost = "With `false` the pod gets the Service's DNS name or its ExternalName."

export const annotationCatalogue = byName([
  supported('router.entrypoints', entryPoints),
  supported(
    'router.middlewares router.tls.options',
    'As `NAMESPACE-NAME@kubernetescrd`. Other providers close the route.',
  ),
  supported(below('router', 'priority pathmatcher rulesyntax tls')),
  supported('router.tls.certresolver', resolver),
  ignored(below('router.tls.domains.N', 'main sans'), domains),
  ignored(below('router.observability', 'accesslogs metrics tracing traceverbosity')),
  supported(
    `service.serversscheme service.sticky.cookie ${below('service.sticky.cookie', 'name secure samesite maxage path domain')}`,
  ),
  supported('service.sticky.cookie.httponly', 'The default is `true`.'),
  supported('service.passhostheader', ownHost),
  ignored('service.nativelb service.nodeportlb', toPods),
  ignored('service.serverstransport', transport),
  closes('service.middlewares'),
])

export const routeCatalogue = byName([
  supported('entryPoints', entryPoints),
  supported(`ingressClassName tls.secretName ${below('routes', 'kind match priority syntax middlewares')}`),
  supported(below('tls.options', 'name namespace')),
  supported(below('routes.services', 'name port weight scheme')),
  supported(below('routes.services.sticky.cookie', 'name secure httpOnly sameSite maxAge path domain')),
  ignored(below('routes.services.sticky', '* cookie.*')),
  supported('routes.services.passHostHeader', ownHost),
  supported('routes.services.namespace', 'Needs [permission](ingress.md#destinations-outside-the-namespace).'),
  supported('routes.services.kind', 'A TraefikService other than `noop@internal` responds with 503.'),
  supported('tls.certResolver', resolver),
  ignored('tls.domains', domains),
  ignored(
    `tls.store routes.observability ${below('routes.services', 'healthCheck passiveHealthCheck responseForwarding')}`,
  ),
  ignored('routes.services.strategy', '', 'wrr', 'RoundRobin'),
  ignored(below('routes.services', 'nativeLB nodePortLB'), toPods),
  ignored('routes.services.serversTransport', transport),
  closes('parentRefs routes.services.middlewares'),
])

export const middlewareCatalogue = byName([
  supported('addPrefix.prefix stripPrefix.prefixes stripPrefixRegex.regex replacePath.path chain.middlewares'),
  ignored('stripPrefix.forceSlash', 'The path always begins with a slash.'),
  supported('replacePathRegex.regex redirectRegex.regex redirectRegex.permanent'),
  supported('replacePathRegex.replacement redirectRegex.replacement', 'Can use the first nine groups.'),
  supported(below('redirectScheme', 'scheme port permanent')),
  supported(
    below(
      'headers',
      `customRequestHeaders customResponseHeaders accessControlAllowCredentials accessControlAllowHeaders
    accessControlAllowMethods accessControlAllowOriginList accessControlAllowOriginListRegex accessControlExposeHeaders
    accessControlMaxAge addVaryHeader stsSeconds stsIncludeSubdomains stsPreload forceSTSHeader frameDeny customFrameOptionsValue
    contentTypeNosniff browserXssFilter customBrowserXSSValue contentSecurityPolicy contentSecurityPolicyReportOnly
    referrerPolicy permissionsPolicy`,
    ),
  ),
  supported(below('headers', 'sslRedirect sslTemporaryRedirect featurePolicy'), 'As in v2.'),
  ignored(below('headers', 'hostsProxyHeaders sslProxyHeaders sslHost sslForceHost publicKey isDevelopment')),
  closes('headers.allowedHosts', 'Name the hosts in the rule instead.'),
  supported(below('basicAuth', 'secret realm removeHeader headerField')),
  supported(
    'forwardAuth.address',
    "Outside the Middleware's namespace it needs [permission](ingress.md#destinations-outside-the-namespace). An `https` URL needs `tls.caSecret` or `tls.insecureSkipVerify`, unless this proxy serves it.",
  ),
  supported(
    below(
      'forwardAuth',
      'authResponseHeaders authRequestHeaders preserveRequestMethod tls.caSecret tls.certSecret tls.insecureSkipVerify',
    ),
  ),
  supported(
    'forwardAuth.trustForwardHeader',
    'The service always gets the values of this proxy, which follow its trusted proxies.',
  ),
  supported('forwardAuth.preserveLocationHeader', 'Always on.'),
  ignored(
    below(
      'forwardAuth',
      'addAuthCookiesToResponse headerField maxBodySize maxResponseBodySize authSigninURL tls.caOptional',
    ),
  ),
  closes(below('forwardAuth', 'authResponseHeadersRegex forwardBody')),
  supported('ipAllowList.sourceRange ipWhiteList.sourceRange'),
  ignored('ipAllowList.rejectStatusCode', 'The status is 403.'),
  closes('ipAllowList.ipStrategy.* ipWhiteList.ipStrategy.*', strategy),
  supported(`${below('rateLimit', 'average period burst')} inFlightReq.amount`, 'Each node counts separately.'),
  ...['rateLimit', 'inFlightReq'].flatMap((name) => [
    supported(below(`${name}.sourceCriterion`, 'requestHeaderName requestHost')),
    ignored(`${name}.sourceCriterion.ipStrategy`, strategy),
  ]),
  ignored('rateLimit.redis'),
  supported('buffering.maxRequestBodyBytes'),
  ignored(
    below('buffering', 'memRequestBodyBytes maxResponseBodyBytes memResponseBodyBytes retryExpression'),
    'Bodies are streamed.',
  ),
  supported(
    'compress.includedContentTypes',
    'The default is text, JSON, JavaScript, XML and SVG. The encoding is gzip.',
  ),
  supported('compress.excludedContentTypes'),
  ignored(below('compress', 'minResponseBodyBytes encodings defaultEncoding')),
  supported(
    'retry.attempts',
    'Up to 10 [attempts](ingress.md#retries-and-cancellation). Without this Middleware there are four.',
  ),
  ignored('retry.initialInterval retry.* circuitBreaker contentType errors grpcWeb'),
  closes('digestAuth passTLSClientCert encodedCharacters plugin'),
])

export const tlsOptionCatalogue = byName([
  closes(
    'clientAuth.clientAuthType',
    'An IngressRoute with it closes its whole hosts, and an Ingress closes their other Ingresses.',
    'NoClientCert',
  ),
  closes('clientAuth.secretNames'),
  ignored('minVersion', '', 'VersionTLS12'),
  ignored('maxVersion', '', 'VersionTLS13'),
  ignored('cipherSuites curvePreferences sniStrict alpnProtocols preferServerCipherSuites disableSessionTickets'),
])
