/** The Middlewares that decide whether a request is admitted. */
import { parseDuration } from '../../../../../api/schema/form.ts'
import type { Fields } from '../../../../framework/fields/fields.ts'
import { checkedHeaders, checkedName, checkedText, ValidationError } from '../model/checks.ts'
import { type Origin, splitUrl } from '../model/destinations.ts'
import type { RequestPolicy, Subrequest } from '../model/model.ts'
import { passwordFile } from '../model/password-file.ts'
import type { Sources } from '../model/sources.ts'
import type { Template } from '../model/template.ts'
import type { TraefikObject } from '../model/traefik-kinds.ts'
import { checkedRange } from './matchers.ts'

export interface MiddlewareContext {
  sources: Sources
  middleware: TraefikObject
}

function basicAuth(options: Fields, { sources, middleware }: MiddlewareContext): RequestPolicy {
  const realm = checkedText(options.text('realm') ?? 'traefik', 256)
  const name = options.text('headerField')
  const edits = checkedHeaders({ set: name ? [{ name, value: [{ of: 'user' as const }] }] : [] })
  const secret = sources.secret(`${middleware.metadata!.namespace}/${options.required('secret')}`, 'Closed')
  const { id, hashes, remark } = passwordFile(secret, 'traefik')
  if (remark) sources.tell(middleware, new ValidationError(remark))
  sources.passwords.set(id, hashes)
  return {
    passwords: { id, realm },
    requestHeaders: [edits, { remove: options.flag('removeHeader') ? ['authorization'] : [] }],
  }
}

function authService(origin: Origin, tls: Fields, { sources, middleware }: MiddlewareContext): Subrequest['to'] {
  const to = sources.destination(middleware, origin)
  if ('ownPort' in to || !origin.isTls) return to
  const keyIn = (field: string) => `${middleware.metadata!.namespace}/${tls.required(field)}`
  const verifies = !tls.flag('insecureSkipVerify')
  if (verifies && !tls.text('caSecret'))
    throw new ValidationError(
      'the proxy has no CA to verify the https address: set tls.caSecret, or use the http address of a Service',
    )
  return {
    ...to,
    tls: {
      serverName: origin.host,
      authority: verifies ? sources.authority(keyIn('caSecret')) : undefined,
      certificate: tls.text('certSecret') ? sources.certificate(keyIn('certSecret')) : undefined,
    },
  }
}

function forwardAuth(options: Fields, context: MiddlewareContext): RequestPolicy {
  const origin = splitUrl(options.text('address') ?? '')
  const only = options.texts('authRequestHeaders').map(checkedName)
  const forwarded = ['for', 'host', 'port', 'proto'].map((name) => `x-forwarded-${name}`)
  return {
    forwardAuth: {
      copiedHeaders: checkedHeaders({ remove: options.texts('authResponseHeaders') }).remove,
      onlyHeaders: only.length > 0 ? [...only, ...forwarded] : undefined,
      method: options.flag('preserveRequestMethod') ? [{ of: 'method' }] : 'GET',
      target: checkedText(origin.rest.startsWith('/') ? origin.rest : `/${origin.rest}`),
      headers: [
        { name: 'Host', value: origin.authority },
        { name: 'X-Forwarded-Method', value: [{ of: 'method' }] },
        { name: 'X-Forwarded-Uri', value: [{ of: 'currentTarget' }] },
        // A service that also supports ingress-nginx would trust these.
        ...['URL', 'URI', 'Method'].map((name) => ({ name: `X-Original-${name}`, value: '' })),
      ],
      relaysRefusal: true,
      to: authService(origin, options.child('tls'), context),
    },
  }
}

function ipAllowList(options: Fields): RequestPolicy {
  const allowFrom = options.texts('sourceRange').map(checkedRange)
  if (allowFrom.length === 0) throw new ValidationError(`${options.path}.sourceRange is required`)
  return { allowFrom }
}

function limitKey(options: Fields, usual: 'client' | 'host'): Template {
  const source = options.child('sourceCriterion')
  const name = source.text('requestHeaderName')
  if (name) return [{ of: 'header', name: checkedName(name) }]
  if (source.has('ipStrategy')) return [{ of: 'client' }]
  return [{ of: source.flag('requestHost') ? 'host' : usual }]
}

/** Each route has its own limits, so `middlewarePolicy` sets their ids. */
const id = ''
const maxRequests = 1_000_000

function rateLimit(options: Fields): RequestPolicy {
  const requests = options.number('average', 0, maxRequests)
  const period =
    typeof options.values.period === 'number' ? `${options.values.period}` : (options.text('period') ?? '1')
  const periodMs = Math.round(/^\d+$/.test(period) ? (Number(period) || 1) * 1000 : (parseDuration(period) ?? 0) / 1e6)
  if (!(periodMs >= 1 && periodMs < 2 ** 31))
    throw new ValidationError(`${options.path}.period must be a duration such as 1s or 5m`)
  const capacity = options.number('burst', 0, maxRequests) || 1
  return requests
    ? { limits: [{ id, key: limitKey(options, 'client'), capacity, rate: { requests, periodMs }, status: 429 }] }
    : {}
}

function inFlightReq(options: Fields): RequestPolicy {
  return { limits: [{ id, key: limitKey(options, 'host'), capacity: options.number('amount') ?? 0, status: 429 }] }
}

export const accessMiddlewares = {
  basicAuth,
  forwardAuth,
  ipAllowList,
  ipWhiteList: ipAllowList,
  rateLimit,
  inFlightReq,
}
