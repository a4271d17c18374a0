/** Translates the annotations that apply to each request of an Ingress. */
import { keyOf } from '../../../../../api/client/reflector.ts'
import { count, flag, list, nginx } from '../model/annotation-reader.ts'
import { checkedNumber, checkedOrigins, checkedText, ValidationError } from '../model/checks.ts'
import type { Limit, RequestPolicy } from '../model/model.ts'
import { partsOf } from '../model/template.ts'
import { mirrors, sticky } from './backend.ts'
import type { ClusterSettings } from './config-map.ts'
import { headerSnippet, replacedHeaders } from './header-snippet.ts'
import type { Reading } from './reading.ts'
import { headers, milliseconds, ranges, setOrRemove, sizeBytes } from './values.ts'

/** @param verified the headers that come from the authentication service */
export function requestPolicy(from: Reading, settings: ClusterSettings, verified: string[] = []): RequestPolicy {
  const timeoutMs = (name: string) => from.read(`proxy-${name}-timeout`, milliseconds)
  const set = Object.entries({ 'upstream-vhost': 'host', 'x-forwarded-prefix': 'x-forwarded-prefix' }).flatMap(
    ([key, name]) => from.read(key, (text) => headers({ [name]: text }, from.template)) ?? [],
  )
  const replaced = replacedHeaders(from.reader.peek(`${nginx}configuration-snippet`) ?? '').filter(
    (name) => !verified.some((one) => one.toLowerCase() === name),
  )
  const snippet = from.read('configuration-snippet', (text) => headerSnippet(text, from.template))
  // A translated snippet may copy the client's header before it replaces it.
  const parts = snippet?.request.flatMap(({ value }) => partsOf(value)) ?? []
  const isRead = (name: string) => parts.some((part) => Bun.deepEquals(part, { of: 'header', name }))
  const custom = from.read('custom-headers', (name) =>
    setOrRemove(headers(from.sources.configMap(from.ownKey(name)), String)),
  )
  return {
    cors: cors(from),
    limits: limits(from, settings),
    maxBodyBytes: from.read('proxy-body-size', sizeBytes),
    requestHeaders: [
      { remove: replaced.filter((name) => !isRead(name)) },
      setOrRemove([...set, ...(snippet?.request ?? [])]),
    ],
    responseHeaders: [...(snippet?.response ?? []), ...(custom ? [custom] : [])],
    locationChange: locationChange(from),
    cookieChanges: (['domain', 'path'] as const).flatMap(
      (attribute) =>
        from.read(`proxy-cookie-${attribute}`, (text) =>
          text === 'off' ? undefined : { attribute, ...replacement(text) },
        ) ?? [],
    ),
    mirrors: mirrors(from),
    hashBy: from.read('upstream-hash-by', from.template),
    headBytes: from.read('proxy-buffer-size', sizeBytes),
    logsRequests: from.read('enable-access-log', flag),
    sticky: sticky(from),
    repeatsNothing: from.read('proxy-next-upstream', (text) => !text.split(/\s+/).includes('error')),
    connectTimeoutMs: timeoutMs('connect'),
    answerTimeoutMs: Math.max(timeoutMs('read') ?? 0, timeoutMs('send') ?? 0) || undefined,
  }
}

function plain(text: string): string {
  if (/^~|\$[a-z{]/i.test(checkedText(text)))
    throw new ValidationError('nginx variables and regular expressions are not supported here')
  return text
}

function replacement(text: string): { from: string; to: string } {
  const [from, ...rest] = plain(checkedText(text, 512)).split(/\s+/)
  if (rest.length === 0) throw new ValidationError('expected the old and the new value, separated by a space')
  return { from: from!, to: rest.join(' ').replace(/^"|"$/g, '') }
}

function locationChange(from: Reading): RequestPolicy['locationChange'] {
  const start = from.read('proxy-redirect-from', (text) => plain(checkedText(text, 512)))
  const to = from.read('proxy-redirect-to', from.template)
  return start && to && start !== 'off' && start !== 'default' && to !== 'off' ? { from: start, to } : undefined
}

function limits(from: Reading, { rateStatus, concurrencyStatus }: ClusterSettings): Limit[] {
  const number = (name: string) => from.read(`limit-${name}`, (text) => checkedNumber(count(text), 0, 1_000_000))
  const exempt = ['limit-allowlist', 'limit-whitelist'].flatMap((name) => from.read(name, ranges) ?? [])
  const multiplier = number('burst-multiplier') || 5
  return Object.entries({ connections: 0, rps: 1000, rpm: 60_000 }).flatMap(([name, periodMs]): Limit[] => {
    const [id, requests] = [`${keyOf(from.ingress)}/${name}`, number(name)]
    if (!requests) return []
    if (!periodMs) return [{ id, exempt, status: concurrencyStatus, capacity: requests }]
    // nginx's burst does not include the first request.
    return [
      {
        id,
        exempt,
        status: rateStatus,
        capacity: Math.min(4_000_000, requests * multiplier + 1),
        rate: { requests, periodMs },
      },
    ]
  })
}

/** With ingress-nginx's defaults. */
function cors(from: Reading): RequestPolicy['cors'] {
  if (!from.read('enable-cors', flag)) return undefined
  const listed = (name: string, usual: string, checked = (items: string[]) => items) =>
    from.read(`cors-${name}`, (text) => checked(list(plain(list(text).join())))) ??
    (from.reader.bad.has(`${nginx}cors-${name}`) ? [] : list(usual))
  return {
    isStatic: true,
    allowOrigins: listed('allow-origin', '*', checkedOrigins),
    allowMethods: listed('allow-methods', 'GET,PUT,POST,DELETE,PATCH,OPTIONS'),
    allowHeaders: listed(
      'allow-headers',
      'DNT,Keep-Alive,User-Agent,X-Requested-With,If-Modified-Since,Cache-Control,Content-Type,Range,Authorization',
    ),
    exposeHeaders: listed('expose-headers', ''),
    allowCredentials: from.read('cors-allow-credentials', flag) ?? true,
    maxAge: from.read('cors-max-age', count) ?? 1_728_000,
  }
}
