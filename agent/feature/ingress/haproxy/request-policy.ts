/** Translates a RequestPolicy into the rules of an HAProxy backend. */
import type { Cors, HeaderChanges } from '../model/gateway-kinds.ts'
import type { PathChange, Redirect, RequestPolicy, StickyCookie } from '../model/model.ts'
import { type Lines, literal, patternMark, regex, urlText, word } from './syntax.ts'

/** @param refuse the action for clients that are not allowed */
export function sourceRules({ allowFrom, denyFrom }: RequestPolicy, refuse: string): Lines {
  return [
    ...(allowFrom ?? []).map((range) => `acl allowed src ${range}`),
    ...(denyFrom ?? []).map((range) => `acl denied src ${range}`),
    allowFrom && `${refuse} unless allowed`,
    denyFrom && `${refuse} if denied`,
  ]
}

export function requestPolicyRules(treatment: RequestPolicy): Lines {
  const {
    forcesTls,
    cors,
    passwords,
    maxBodyBytes,
    path,
    redirect,
    requestHeaders = [],
    responseHeaders = [],
  } = treatment
  return [
    ...sourceRules(treatment, 'http-request deny'),
    forcesTls && 'http-request redirect location https://%[var(txn.host)]%[pathq] code 308 unless { ssl_fc }',
    ...(cors ? corsRules(cors) : []),
    ...(passwords ? passwordRules(passwords.id, passwords.realm) : []),
    // Only Content-Length is checked, because HAProxy cannot cut off a body that has none.
    Boolean(maxBodyBytes) && `http-request deny status 413 if { req.hdr_val(content-length) gt ${maxBodyBytes} }`,
    ...(path ? pathRules(path) : []),
    redirect && `http-request redirect location ${location(redirect)} code ${redirect.status}`,
    ...requestHeaders.flatMap((changes) => headerRules('http-request', changes)),
    ...responseHeaders.flatMap((changes) => headerRules('http-after-response', changes)),
  ]
}

export function cookieRule({ name, path, maxAgeSeconds, isSecure, sameSite }: StickyCookie): string {
  const attributes = Object.entries({ Path: path && urlText(path), 'Max-Age': maxAgeSeconds, SameSite: sameSite })
    .filter(([, value]) => value)
    .map(([key, value]) => ` attr ${word(`${key}=${value}`)}`)
  return `cookie ${word(name)} insert indirect nocache httponly${isSecure ? ' secure' : ''}${attributes.join('')}`
}

function passwordRules(id: string, realm: string): Lines {
  const challenge = literal(`Basic realm=${JSON.stringify(realm)}`)
  return [
    `http-request lua.check-password ${id}`,
    `http-request return status 401 hdr www-authenticate ${challenge} if { var(txn.password) -m str wrong }`,
    'http-request deny status 503 unless { var(txn.password) -m str right }',
  ]
}

function pathRules(change: PathChange): Lines {
  const to = urlText(change.to)
  if (change.kind === 'whole') return [`http-request set-path ${literal(to.startsWith('/') ? to : `/${to}`)}`]
  // The route matched the decoded path. A path that matches only when decoded must not reach the pod without the
  // rewrite.
  const replace = (pattern: string, by: string, mark = '') => [
    `http-request deny status 400 unless { path -m reg ${regex(pattern)} } ${mark}`,
    `http-request replace-path ${regex(pattern)} ${literal(by)} ${mark}`,
  ]
  if (change.kind === 'pattern') {
    const by = to.replace(/\$(\d)/g, '\\$1')
    const rules = replace(change.pattern, by.startsWith('/') ? by : `/${by}`, patternMark(change.pattern))
    return [...rules, !by.startsWith('/') && `http-request replace-path ${word('^/(/.*)')} ${literal('\\1')}`]
  }
  const prefix = `^(?:/++[^/]++){${change.segments}}`
  return to === '/' ? replace(`${prefix}/?(.*)`, '/\\1') : replace(`${prefix}(.*)`, `${to.replace(/\/$/, '')}\\1`)
}

function location(redirect: Redirect): string {
  if ('location' in redirect) return redirect.location.split('$request_uri').map(literal).join('%[pathq]')
  const { scheme, host, port } = redirect
  return `${scheme}://${host ? literal(host) : '%[var(txn.host)]'}${port ? `:${port}` : ''}%[pathq]`
}

function headerRules(when: string, { set = [], add = [], remove = [] }: HeaderChanges): Lines {
  return [
    ...remove.map((name) => `${when} del-header ${word(name)}`),
    ...set.map(({ name, value }) => `${when} set-header ${word(name)} ${literal(value)}`),
    ...add.map(({ name, value }) => `${when} add-header ${word(name)} ${literal(value)}`),
  ]
}

function corsRules({
  allowOrigins = [],
  allowMethods = [],
  allowHeaders = [],
  exposeHeaders = [],
  ...cors
}: Cors): Lines {
  const patternOf = (origin: string) =>
    origin === '*'
      ? '.'
      : `^${origin
          .split('*')
          .map((part) => part.replace(/\W/g, '\\$&'))
          .join('[\\w.-]+')}$`
  const answer = (name: string, value: string, when = 'crossing') =>
    `http-after-response set-header access-control-${name} ${value} if ${when}`
  /** Browsers do not accept `*` for requests with credentials, so the requested value is echoed. */
  const allow = (name: string, asked: string, allowed: string[]): Lines =>
    allowed.includes('*')
      ? [
          `http-request set-var(txn.${name}) req.fhdr(access-control-request-${asked})`,
          answer(`allow-${name}`, `%[var(txn.${name})]`, `crossing { var(txn.${name}) -m found }`),
        ]
      : [allowed.length > 0 && answer(`allow-${name}`, literal(allowed.join(', ')), 'crossing METH_OPTIONS')]
  return [
    'acl crossing var(txn.origin) -m found',
    ...allowOrigins.map(
      (origin) =>
        `http-request set-var(txn.origin) req.fhdr(origin) if { req.fhdr(origin) -i -m reg ${regex(patternOf(origin))} }`,
    ),
    ...allow('methods', 'method', allowMethods),
    ...allow('headers', 'headers', allowHeaders),
    'http-request return status 204 if METH_OPTIONS { req.fhdr(origin) -m found } { req.fhdr(access-control-request-method) -m found }',
    answer('allow-origin', '%[var(txn.origin)]'),
    cors.allowCredentials && answer('allow-credentials', 'true'),
    exposeHeaders.length > 0 && answer('expose-headers', literal(exposeHeaders.join(', '))),
    cors.maxAge !== undefined && answer('max-age', `${cors.maxAge}`, 'crossing METH_OPTIONS'),
    'http-after-response add-header vary Origin',
  ]
}
