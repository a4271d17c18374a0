/** ingress-nginx's `auth-*` annotations. If one of them is not usable, the Ingress is closed. */
import { count, flag, oneOf } from '../model/annotation-reader.ts'
import { checkedName, checkedText, ValidationError } from '../model/checks.ts'
import { splitUrl } from '../model/destinations.ts'
import type { ClientCertificate, ForwardAuth, RequestPolicy, Subrequest } from '../model/model.ts'
import { passwordFile } from '../model/password-file.ts'
import type { Header, Template } from '../model/template.ts'
import { headerSnippet } from './header-snippet.ts'
import type { Reading } from './reading.ts'
import { headerNames, headers } from './values.ts'

export function passwords(from: Reading): RequestPolicy['passwords'] {
  if (!from.read('auth-type', oneOf('basic'))) return undefined
  const realm = from.read('auth-realm', (text) => checkedText(text, 256)) ?? 'Authentication required'
  const form = from.read('auth-secret-type', oneOf('auth-file', 'auth-map')) ?? 'auth-file'
  return from.read('auth-secret', (name) => {
    const { id, hashes, remark } = passwordFile(from.sources.secret(from.ownKey(name), 'BadAnnotation'), form)
    if (remark) from.sources.tell(from.ingress, { reason: 'BadAnnotation', message: remark })
    from.sources.passwords.set(id, hashes)
    return { id, realm }
  })
}

export function clientCertificate(from: Reading): { check?: ClientCertificate; headers: Header[] } {
  const modes = {
    on: 'required',
    true: 'required',
    optional: 'optional',
    optional_no_ca: 'unverified',
    off: undefined,
  } as const
  const mode =
    modes[from.read('auth-tls-verify-client', oneOf('on', 'true', 'optional', 'optional_no_ca', 'off')) ?? 'on']
  const authority = from.read('auth-tls-secret', (name) => {
    const rules = from.ingress.spec?.rules ?? [{}]
    if (mode && rules.some(({ host }) => !host))
      throw new ValidationError('certificates are requested by host name: give each rule a host')
    return mode && from.sources.authority(from.ownKey(name))
  })
  const options = {
    maxDepth: from.read('auth-tls-verify-depth', count) || 1,
    subjectPattern: from.read('auth-tls-match-cn', (text) =>
      from.sources.pattern(`.*(?:${text.replace(/^["']|["']$/g, '')}).*`, 'whole'),
    ),
    errorPage: from.read('auth-tls-error-page', from.template),
  }
  return {
    check: mode && authority && { authority, mode, ...options },
    headers: headers({
      'ssl-client-verify': mode ? '$ssl_client_verify' : 'NONE',
      'ssl-client-subject-dn': mode ? '$ssl_client_s_dn' : '',
      'ssl-client-issuer-dn': mode ? '$ssl_client_i_dn' : '',
      'ssl-client-cert':
        from.read('auth-tls-pass-certificate-to-upstream', flag) && mode ? '$ssl_client_escaped_cert' : '',
    }),
  }
}

/** A service may trust Traefik's X-Forwarded-Method and -Uri too, so the client must not choose them. */
const describeRequest = headers({
  'X-Original-URL': '$scheme://$http_host$request_uri',
  'X-Original-URI': '$request_uri',
  'X-Original-Method': '$request_method',
  'X-Forwarded-Method': '$request_method',
  'X-Forwarded-Uri': '$request_uri',
  'X-Auth-Request-Redirect': '$request_uri',
  'X-Sent-From': 'nginx-ingress-controller',
  'X-Request-ID': '$req_id',
})

/** @param isGranted an administrator chose the URL */
export function forwardAuth(from: Reading, isGranted = false): ForwardAuth | undefined {
  if (!from.has('auth-url')) return undefined
  const service = from.read('auth-url', (url) => serviceAt(url, from, isGranted))
  const parameter = from.read('auth-signin-redirect-param', checkedName) ?? 'rd'
  const all = [
    service && [{ name: 'Host', value: service.host }],
    describeRequest,
    from.read('auth-request-redirect', (text) => headers({ 'X-Auth-Request-Redirect': text }, from.template)),
    from.read('auth-proxy-set-headers', (name) => headers(from.sources.configMap(from.ownKey(name)), from.template)),
    from.read('auth-snippet', (text) => headerSnippet(text, from.template).request),
  ].flatMap((some) => some ?? [])
  const options = {
    method: from.read('auth-method', oneOf('GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS')) ?? 'GET',
    headers: [...new Map(all.map((header) => [header.name.toLowerCase(), header])).values()],
    copiedHeaders: from.read('auth-response-headers', headerNames) ?? [],
    signIn: from.read('auth-signin', (url) => from.template(withReturnAddress(url, parameter))),
    cookies: from.read('auth-always-set-cookie', flag) ? 'always' : 'unlessError',
  } satisfies Partial<ForwardAuth>
  if (!service) return undefined
  // Inside the proxy the Host header is the destination, so only the checked URL may set it.
  if ('ownPort' in service.to) options.headers[0] = all[0]!
  return { to: service.to, target: service.target, ...options }
}

function serviceAt(
  url: string,
  from: Reading,
  isGranted: boolean,
): Pick<Subrequest, 'to' | 'target'> & { host: Template } {
  const targetOf = (rest: string) => from.template(/^(\/|\$request_uri)/.test(rest) ? rest : `/${rest}`)
  const [own, scheme] = /^(https?):\/\/\$(?:host|http_host|best_http_host|server_name)\//.exec(url) ?? []
  if (own) {
    const { rules = [], defaultBackend } = from.ingress.spec ?? {}
    if (defaultBackend || rules.some(({ host }) => !host))
      throw new ValidationError(
        'with a default backend or a rule without a host, $host would let the client choose the service',
      )
    return {
      to: { ownPort: scheme === 'https' ? 443 : 80 },
      host: [{ of: 'host' }],
      target: targetOf(url.slice(own.length - 1)),
    }
  }
  const origin = splitUrl(url)
  return {
    target: targetOf(origin.rest),
    host: origin.host,
    to: from.sources.destination(from.ingress, origin, isGranted),
  }
}

function withReturnAddress(url: string, parameter: string): string {
  const query = url.split('?')[1]
  if (new URLSearchParams(query).get(parameter)) return url
  return `${url}${query ? '&' : '?'}${parameter}=$scheme://$http_host$escaped_request_uri`
}
