import type { Difference } from './difference.ts'

export const traefikRelease = '3.7.13'

export const differences: Difference[] = [
  {
    text: 'The pod gets no `X-Forwarded-Server`, and no `Accept-Encoding` unless the client sent it.',
    explains: ({ field, skein, probe }) =>
      !skein[field] &&
      (field === 'request x-forwarded-server' ||
        (field === 'request accept-encoding' && !probe.headers?.['Accept-Encoding'])),
  },
  {
    text: 'Behind an Ingress the pod also gets `X-Request-ID`, `X-Scheme`, `X-Forwarded-Scheme` and `X-Original-Forwarded-For`, as with ingress-nginx.',
    explains: ({ probe, field }) =>
      probe.host.startsWith('ingress') &&
      /^request x-(request-id|scheme|forwarded-scheme|original-forwarded-for)$/.test(field),
  },
  {
    text: 'A route for HTTPS redirects the plain requests that match no other route, with status 308. Traefik responds with 404.',
    explains: ({ probe, skein, reference }) =>
      probe.host.includes('secure') && !probe.tls && skein.status === '308' && reference.status === '404',
  },
  {
    text: 'A route with a missing Middleware, Service or entry point responds with 503. Traefik drops the route, so a wider route can take its requests.',
    explains: ({ probe, skein }) =>
      probe.host.includes('missing') && probe.path.includes('pi') && skein.status === '503',
  },
  {
    text: "With `passHostHeader: false` the Host header has the Service's name instead of the pod's address.",
    explains: ({ field, skein }) => field === 'request host' && skein[field] === 'app.default.svc:80',
  },
  {
    text: 'CORS follows Traefik 3.7.1: a preflight response has `Access-Control-Max-Age: 0` by default and no `Access-Control-Expose-Headers`, and `*` stays literal when credentials are allowed.',
    explains: ({ probe, field, skein }) =>
      probe.host.startsWith('cors') &&
      probe.method === 'OPTIONS' &&
      ((field === 'response access-control-max-age' && skein[field] === '0') ||
        (field === 'response access-control-expose-headers' && !skein[field]) ||
        (field === 'response access-control-allow-headers' && skein[field] === '*')),
  },
  {
    text: 'If `stripPrefix` removes the whole path, a following `addPrefix` gives a path with a trailing slash.',
    explains: ({ probe, field, skein, reference }) =>
      probe.path === '/api' && field === 'path' && skein.path === `${reference.path}/`,
  },
  {
    text: 'The responses of `rateLimit` have no `Retry-After` or `X-Retry-In`.',
    explains: ({ field, skein }) => skein.status === '429' && field.includes('retry'),
  },
  {
    text: "A route's limits count HTTP and HTTPS together.",
    explains: ({ probe, skein }) => probe.host.startsWith('rate') && Boolean(probe.tls) && skein.status === '429',
  },
  {
    text: '`compress` adds `Vary` only to the responses that it compresses.',
    explains: ({ probe, field }) => probe.host === 'compress.test' && field === 'response vary',
  },
  {
    text: 'An Ingress without Middlewares is served like any other: `web` does not keep it off port 443, and the pod gets the path as the client sent it. Its `Prefix` paths match whole segments, unless it sets a priority, matcher or syntax.',
    explains: ({ probe, field }) =>
      probe.host === 'ingress.test' &&
      (field === 'status' ? Boolean(probe.tls) || probe.path === '/apix' : field === 'path'),
  },
  {
    text: "An Ingress's `Exact` path wins over its prefixes. Traefik prefers a prefix whose rule is longer.",
    explains: ({ probe, skein }) =>
      probe.host === 'ingress-exact.test' && probe.path === '/api' && skein.status === '401',
  },
]
