import { escapedPattern } from '../model/checks.ts'
import type { Cors } from '../model/gateway-kinds.ts'
import type { RequestPolicy } from '../model/model.ts'
import { type Lines, literal, patternMark, regex } from './syntax.ts'

/** @param star the pattern for a `*` inside an origin */
function findOrigin(origins: string[], star: string): Lines {
  const patterns = origins.map((origin) =>
    origin === '*' ? '.' : `^${origin.split('*').map(escapedPattern).join(star)}$`,
  )
  return [
    'acl crossing var(txn.origin) -m found',
    ...patterns.map(
      (pattern) =>
        `http-request set-var(txn.origin) req.fhdr(origin) if { req.fhdr(origin) -i -m reg ${regex(pattern)} }`,
    ),
  ]
}

const answer = (name: string, value: string, when = 'crossing') =>
  `http-after-response set-header access-control-${name} ${value} if ${when}`

/** The same headers on every response, as ingress-nginx sends them. */
export function staticCorsRules({ allowOrigins = [], ...cors }: Cors): Lines {
  const isOpen = allowOrigins.includes('*')
  const values = {
    'allow-credentials': cors.allowCredentials ? 'true' : '',
    'allow-methods': cors.allowMethods?.join(', '),
    'allow-headers': cors.allowHeaders?.join(', '),
    'expose-headers': cors.exposeHeaders?.join(', '),
    'max-age': cors.maxAge?.toString(),
  }
  return [
    ...findOrigin(isOpen ? [] : allowOrigins, '[a-z0-9-]+'),
    isOpen ? 'http-request set-var(txn.origin) str(*)' : 'http-after-response add-header vary Origin',
    'http-request return status 204 if METH_OPTIONS crossing',
    answer('allow-origin', '%[var(txn.origin)]'),
    ...Object.entries(values).map(([name, value]) => value && answer(name, literal(value))),
  ]
}

export function corsRules({
  allowOrigins = [],
  allowMethods = [],
  allowHeaders = [],
  exposeHeaders = [],
  ...cors
}: Cors): Lines {
  /** Browsers do not accept `*` for requests with credentials, so the requested value is echoed. */
  const allow = (name: string, asked: string, allowed: string[]): Lines =>
    allowed.includes('*')
      ? [
          `http-request set-var(txn.${name}) req.fhdr(access-control-request-${asked})`,
          answer(`allow-${name}`, `%[var(txn.${name})]`, `crossing { var(txn.${name}) -m found }`),
        ]
      : [allowed.length > 0 && answer(`allow-${name}`, literal(allowed.join(', ')), 'crossing METH_OPTIONS')]
  return [
    ...findOrigin(allowOrigins, '[\\w.-]+'),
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

/** @param id a name for variables that is unique in the backend */
export function literalCorsRules(cors: NonNullable<RequestPolicy['literalCors']>, id: string): Lines {
  const [origin, isPreflight] = [`txn.${id}`, `{ var(txn.${id}_preflight) -m found }`]
  const allow = `http-request set-var(${origin},ifnotset)`
  const list = (name: string, values: string[] | undefined, when: string) =>
    values?.length ? answer(name, literal(values.join()), when) : undefined
  return [
    ...(cors.allowOrigins ?? []).map((one) =>
      one === '*'
        ? `${allow} str(*)`
        : `${allow} req.fhdr(origin) if { req.fhdr(origin) -m reg ${regex(`^${escapedPattern(one)}$`)} }`,
    ),
    ...cors.originPatterns.map(
      (one) => `${allow} req.fhdr(origin) if { req.fhdr(origin) -m reg ${regex(one)} } ${patternMark(one)}`,
    ),
    `http-request set-var(txn.${id}_preflight) bool(1) if METH_OPTIONS { req.fhdr(origin) -m found } { req.fhdr(access-control-request-method) -m found }`,
    `http-request return status 200 if ${isPreflight}`,
    answer('allow-origin', `%[var(${origin})]`, `{ var(${origin}) -m found }`),
    cors.allowCredentials && answer('allow-credentials', 'true', 'TRUE'),
    list('allow-methods', cors.allowMethods, isPreflight),
    list('allow-headers', cors.allowHeaders, isPreflight),
    answer('max-age', `${cors.maxAge ?? 0}`, isPreflight),
    list('expose-headers', cors.exposeHeaders, `!${isPreflight}`),
    cors.addsVary && `http-after-response add-header vary Origin if !${isPreflight}`,
  ]
}
