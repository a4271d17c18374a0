/** The annotations that choose a pod and say how to reach it. */
import { services } from '../../../../../api/schema/generated/resources.ts'
import { count, flag, list, oneOf, sameSite } from '../model/annotation-reader.ts'
import { checkedHost, checkedName, checkedPath, checkedText, ValidationError } from '../model/checks.ts'
import { splitUrl } from '../model/destinations.ts'
import type { RequestPolicy, StickyCookie, Upstream, ValueMatch } from '../model/model.ts'
import type { Reading } from './reading.ts'
import { errorStatus, few, headers } from './values.ts'

/** Takes a part of the requests of another Ingress with the same host and path. */
export interface Canary {
  weight: number
  total: number
  /** In the order in which they decide. */
  switches: { when: ValueMatch; isOn: boolean }[]
}

const protocols = { HTTP: 'http', HTTPS: 'https', GRPC: 'h2c', GRPCS: 'h2' } as const

export const backendProtocol = (from: Reading): Upstream['protocol'] | undefined =>
  from.read('backend-protocol', (text) => protocols[oneOf('HTTP', 'HTTPS', 'GRPC', 'GRPCS')(text)])

export function backendTls(from: Reading): Upstream['tls'] {
  const { sources } = from
  const verifies = from.read('proxy-ssl-verify', (text) =>
    ['on', 'true'].includes(oneOf('on', 'off', 'true', 'false')(text)),
  )
  const serverName = from.read('proxy-ssl-name', (text) =>
    text === '$host' ? undefined : checkedHost(text.toLowerCase()),
  )
  const files = from.read('proxy-ssl-secret', (name) => {
    const key = from.ownKey(name)
    const found = sources.secret(key, 'BadAnnotation').data?.['tls.key']
      ? sources.certificate(key, from.ingress)
      : undefined
    return {
      authority: verifies ? sources.authority(key) : undefined,
      certificate: found && { id: found.id, pem: found.pem, names: [] },
    }
  })
  return serverName || files ? { serverName, ...files } : undefined
}

/** The first port of the Service in `default-backend`. */
export const standby = (from: Reading): Upstream | undefined =>
  from.read('default-backend', (name) => {
    const key = from.ownKey(name)
    return from.sources.upstream(from.ingress, key, from.sources.objects.get(services, key)?.spec?.ports?.[0]?.port)
  })

export function errorPages(from: Reading, to: Upstream | undefined): RequestPolicy['errorPages'] {
  const statuses = from.read('custom-http-errors', (text) => few(list(text)).map(errorStatus))
  if (from.read('disable-proxy-intercept-errors', flag) || !statuses || !to) return undefined
  const values = {
    Host: '$http_host',
    'Accept-Language': '$http_accept_language',
    'X-Original-URI': '$request_uri',
    'X-Request-ID': '$req_id',
    'X-Forwarded-For': '$remote_addr',
  }
  return {
    to,
    method: 'GET',
    target: from.template('/$is_args$args'),
    headers: headers(values, from.template),
    statuses: statuses.map((one) => [one, one]),
  }
}

export function mirrors(from: Reading): RequestPolicy['mirrors'] {
  return from.read('mirror-target', (url) => {
    const host = from.read('mirror-host', checkedHost)
    const origin = splitUrl(url)
    if (!/^\/?\$request_uri$/.test(origin.rest)) throw new ValidationError('the path of the URL has to be $request_uri')
    return [{ upstream: from.sources.upstreamAt(from.ingress, origin), share: 1, host: host ?? origin.host }]
  })
}

export function sticky(from: Reading): StickyCookie | undefined {
  if (!from.read('affinity', oneOf('cookie'))) return undefined
  const expires = from.read('session-cookie-expires', count)
  return {
    name: from.read('session-cookie-name', checkedName) ?? 'INGRESSCOOKIE',
    path: from.read('session-cookie-path', checkedPath),
    domain: from.read('session-cookie-domain', (text) => checkedHost(text.toLowerCase().replace(/^\./, ''))),
    maxAgeSeconds: from.read('session-cookie-max-age', count) ?? expires,
    isSecure: from.read('session-cookie-secure', flag) ?? false,
    sameSite: from.read('session-cookie-samesite', sameSite),
  }
}

export function canary(from: Reading): Canary | undefined {
  if (!from.read('canary', flag)) return undefined
  const alwaysOrNever = (of: ValueMatch['of'], name: string) =>
    ['always', 'never'].map((value) => ({ when: { of, name, value }, isOn: value === 'always' }))
  const switches: Canary['switches'] = []
  const name = from.read('canary-by-header', checkedName)
  if (name) {
    const exact = from.read('canary-by-header-value', checkedText)
    const value =
      exact || from.read('canary-by-header-pattern', (text) => from.sources.pattern(`.*(?:${text}).*`, 'whole'))
    if (value) switches.push({ when: { of: 'header', name, value, isPattern: !exact }, isOn: true })
    else switches.push(...alwaysOrNever('header', name))
  }
  const cookie = from.read('canary-by-cookie', checkedName)
  if (cookie) switches.push(...alwaysOrNever('cookie', cookie))
  const total = from.read('canary-weight-total', count) || 100
  return { switches, total, weight: Math.min(total, from.read('canary-weight', count) ?? 0) }
}
