import type { Difference } from './difference.ts'

export const differences: Difference[] = [
  {
    text: 'There is no limit on the body size by default. ingress-nginx allows 1 MiB.',
    explains: ({ probe, reference }) => probe.host === 'plain.test' && reference.status === '413',
  },
  {
    text: '`Strict-Transport-Security` is sent only if the settings ask for it, because browsers remember it for months.',
    explains: ({ probe, field, skein }) =>
      field === 'response strict-transport-security' && !skein[field] && probe.host !== 'hsts.test',
  },
  {
    text: 'Redirects to HTTPS and between `www` names keep a trailing slash.',
    explains: ({ field, skein, reference }) => field === 'response location' && skein[field] === `${reference[field]}/`,
  },
  {
    text: '`app-root` redirects to a relative URL, which also works behind another proxy.',
    explains: ({ probe, field, skein, reference }) =>
      field === 'response location' && reference[field] === `http://${probe.host}${skein[field]}`,
  },
  {
    text: 'A request for `/a` is not redirected to the `Exact` or `ImplementationSpecific` path `/a/`. It does not match that path.',
    explains: ({ probe, reference }) =>
      reference.status === '301' && reference['response location'] === `http://${probe.host}${probe.path}/`,
  },
  {
    text: 'Dot segments are removed from a path if they [could lead a pod to another route](ingress.md#paths). If such a path has an encoded slash, the status is 400.',
    explains: ({ probe, field, skein }) =>
      /(\.|%2e)(\/|%2f)/i.test(probe.path) &&
      probe.host !== 'plain.test' &&
      (field === 'path' || skein.status === '400'),
  },
  {
    text: 'Address lists are checked first, so a client that is not allowed gets status 403 instead of a redirect or a CORS response.',
    explains: ({ probe, skein, reference }) =>
      probe.host === 'denied-tls.test' && skein.status === '403' && reference.status === '308',
  },
  {
    text: 'A host that requires client certificates refuses plain HTTP if `ssl-redirect` is off. nginx serves it without a check.',
    explains: ({ probe, skein }) => probe.host === 'mtls-plain.test' && !probe.tls && skein.status === '400',
  },
  {
    text: "Header names with underscores are passed on, unless they resemble a header that the proxy sets or removes. A client's `Forwarded` header is dropped.",
    explains: ({ probe, field }) =>
      (/^request \w+_/.test(field) && ['plain.test', 'oauth2.test', 'global.test'].includes(probe.host)) ||
      field === 'request forwarded',
  },
  {
    text: 'CORS responses that depend on the origin have `Vary: Origin`.',
    explains: ({ field, skein }) => field === 'response vary' && skein[field] === 'Origin',
  },
  {
    text: '`X-Forwarded-Proto`, `-Host` and `-Port` count only from the addresses in `proxy-real-ip-cidr`. ingress-nginx accepts them from any client.',
    explains: ({ probe, field }) =>
      probe.host === 'untrusted.test' && /^request (host|x-scheme|x-forwarded-(proto|scheme|host|port))$/.test(field),
  },
  {
    text: "A trusted proxy's `X-Forwarded-Host` is passed on, but does not replace `Host`.",
    explains: ({ probe, field, skein }) =>
      field === 'request host' && skein[field] === probe.host && Boolean(probe.headers?.['X-Forwarded-Host']),
  },
  {
    text: '`X-Original-Forwarded-For` is always the received `X-Forwarded-For`, whatever `forwarded-for-header` names.',
    explains: ({ probe, field }) => probe.host === 'cloudflare.test' && field === 'request x-original-forwarded-for',
  },
  {
    text: 'A URL with a raw `#` or with non-ASCII bytes that are not percent-encoded gets status 400. HAProxy accepts those only together with malformed headers.',
    explains: ({ probe, skein }) => /#|[^ -~]/.test(probe.path) && skein.status === '400',
  },
  {
    text: 'The `Exact` path `/` stays exact on a host with regular expressions. In ingress-nginx it then matches every path.',
    explains: ({ probe, skein }) => probe.host === 'regex-root.test' && probe.path !== '/' && skein.status === '404',
  },
  {
    text: "`$uri` and the path's groups stay percent-encoded in headers and redirects, so that a client cannot add a line break or a query.",
    explains: ({ field, skein, reference }) =>
      ['response location', 'request x-seen-as'].includes(field) &&
      unescape(skein[field] ?? '') === unescape(reference[field] ?? ''),
  },
  {
    text: "The request for a custom error page has only `Host` and `Accept-Language` of the client's headers.",
    explains: ({ probe, field }) => probe.host === 'errors.test' && field === 'request want-status',
  },
  {
    text: 'Responses to clients that the `block-` settings refuse do not get the headers of `add-headers`.',
    explains: ({ field, skein }) => field === 'response x-served' && skein.status === '403',
  },
]
