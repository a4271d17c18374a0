/** The proxy's settings, which use the keys of ingress-nginx's ConfigMap. */
import { configmaps, ingressclasses } from '../../../../../api/schema/generated/resources.ts'
import { accessRulesOf } from '../../../../../api/schema/warning/ingress-access.ts'
import { AnnotationReader, count, flag, list, nginx } from '../model/annotation-reader.ts'
import { checkedRedirect, checkedText, escapedPattern, ValidationError } from '../model/checks.ts'
import type { RequestPolicy } from '../model/model.ts'
import type { Objects } from '../model/plan-input.ts'
import { nginxSettingsKey, settingsKey } from '../model/setting-names.ts'
import type { Sources } from '../model/sources.ts'
import { annotationDefaults, globalAuthKeys, settingCatalogue } from './catalogue.ts'
import { proxySettings } from './proxy-settings.ts'
import { Reading } from './reading.ts'
import { errorStatus, headerNames, headers, ranges, setOrRemove } from './values.ts'

export type ClusterSettings = ReturnType<typeof readSettings>

/** If one of these keys is not usable, all Ingresses are closed. */
export const restrictsAccess = (key: string): boolean =>
  /^(block-|global-auth-|bind-address$)|-(source-range|snippet)$/.test(key)

/** While ingress-nginx is installed, its ConfigMap is its own. */
export const hasNginxController = (objects: Objects): boolean =>
  objects.list(ingressclasses).some(({ spec }) => spec?.controller === 'k8s.io/ingress-nginx')

export const activeSettingsKey = (objects: Objects): string =>
  objects.get(configmaps, settingsKey) || hasNginxController(objects) ? settingsKey : nginxSettingsKey

/** The keys with which these settings keep clients out. */
export const accessKeys = (data: Readonly<Record<string, string>> = {}): string[] =>
  Object.keys(data).filter((key) => /^(block-|global-auth-url$)|-source-range$/.test(key) && data[key]!.trim())

export const activeAccessKeys = (objects: Objects): string[] =>
  accessKeys(objects.get(configmaps, activeSettingsKey(objects))?.data)

export function clusterSettings(sources: Sources): ClusterSettings {
  const { objects, used, upstreams } = sources
  for (const key of [settingsKey, nginxSettingsKey]) used.add(`configmaps ${key}`)
  const key = activeSettingsKey(objects)
  const settings = readSettings(key, objects.get(configmaps, key)?.data ?? {}, sources)
  upstreams.commonGrants = settings.proxy.allowedDestinations ?? []
  return settings
}

export function readSettings(key: string, data: Readonly<Record<string, string>>, sources: Sources) {
  // The keys have the syntax of the annotations, so they are read as those.
  const annotations = Object.fromEntries(Object.entries(data).map(([name, text]) => [nginx + name, text]))
  const object = { metadata: { namespace: key.split('/')[0], annotations } }
  const reader = new AnnotationReader(object)
  const from = new Reading(reader, object, sources)
  for (const [name, { harmless }] of settingCatalogue) from.accept(name, ...harmless)
  for (const rule of accessRulesOf(annotations).unenforced)
    if (rule.key.endsWith('snippet')) reader.bad.set(rule.key, new ValidationError(`it ${rule.why}`))
  if (from.has('bind-address'))
    reader.bad.set(
      `${nginx}bind-address`,
      new ValidationError('the proxy listens on all addresses: use a firewall instead'),
    )
  const asAnnotations = (names: string[]): Record<string, string> =>
    Object.fromEntries(names.map((name) => [nginx + name.replace('global-', ''), from.read(name, String) ?? '']))
  const locations = (name: string) => from.read(name, list) ?? (name in data ? [] : ['/.well-known/acme-challenge'])
  return {
    key,
    reader,
    proxy: proxySettings(from, key === settingsKey),
    defaults: asAnnotations(annotationDefaults.names),
    globalAuth: asAnnotations(globalAuthKeys.names),
    allowFrom: from.read('whitelist-source-range', ranges) ?? from.read('allowlist-source-range', ranges),
    denyFrom: from.read('denylist-source-range', ranges),
    blocked: blocked(from),
    /** For all Ingresses, before their own. */
    policy: commonPolicy(from),
    rateStatus: from.read('limit-req-status-code', errorStatus) ?? 503,
    concurrencyStatus: from.read('limit-conn-status-code', errorStatus) ?? 503,
    openPaths: locations('no-auth-locations'),
    plainPaths: locations('no-tls-redirect-locations'),
  }
}

function blocked(from: Reading): RequestPolicy | undefined {
  // As in nginx's `map`: `~` begins a regular expression, and `~*` one that ignores letter case.
  const patternOf = (text: string) =>
    text.startsWith('~')
      ? `.*(?${text[1] === '*' ? 'i' : ''}:${text.replace(/^~\*?/, '')}).*`
      : `(?i:${escapedPattern(text)})`
  const denyHeaders = ['user-agent', 'referer'].flatMap(
    (name) =>
      from.read(`block-${name}s`, (text) =>
        list(text).map((item) => ({
          name,
          pattern: from.sources.pattern(patternOf(item.replace(/^"|"$/g, '')), 'whole'),
        })),
      ) ?? [],
  )
  const denyFrom = from.read('block-cidrs', ranges)
  return denyFrom || denyHeaders.length > 0 ? { denyFrom, denyHeaders } : undefined
}

const textTypes =
  'text/css text/plain text/javascript application/javascript application/json application/xml application/xhtml+xml application/atom+xml application/rss+xml image/svg+xml'

function commonPolicy(from: Reading) {
  const named = (key: string) => from.read(key, (name) => headers(from.sources.configMap(from.ownKey(name)))) ?? []
  const usual = headers({
    ...(from.read('generate-request-id', flag) !== false && { 'X-Request-ID': '$req_id' }),
    ...(from.read('proxy-add-original-uri-header', flag) && { 'X-Original-URI': '$request_uri' }),
    'X-Forwarded-Scheme': '$scheme',
    'X-Scheme': '$scheme',
    'X-Original-Forwarded-For': '$http_x_forwarded_for',
    // CGI programs would take it as HTTP_PROXY.
    Proxy: '',
  })
  const types = (from.read('gzip-types', (text) => checkedText(text.replace(/\s+/g, ' '))) ?? textTypes).split(' ')
  return {
    requestHeaders: [setOrRemove(usual), setOrRemove(named('proxy-set-headers'))],
    responseHeaders: [{ remove: from.read('hide-headers', headerNames) }, setOrRemove(named('add-headers'))],
    hsts: hsts(from),
    tlsRedirectStatus: from.read('http-redirect-code', (text) => checkedRedirect(Number(text))),
    compressedTypes: from.read('use-gzip', flag)
      ? ['text/html', ...types].filter(() => !types.includes('*'))
      : undefined,
  } satisfies RequestPolicy
}

/** Browsers remember this header for months, so it is sent only on request. */
function hsts(from: Reading): string | undefined {
  const seconds = from.read('hsts-max-age', count)
  const [subdomains, preload] = [from.read('hsts-include-subdomains', flag), from.read('hsts-preload', flag)]
  if (!(from.read('hsts', flag) ?? (seconds ?? subdomains ?? preload) !== undefined)) return undefined
  return `max-age=${seconds ?? 31_536_000}${subdomains === false ? '' : '; includeSubDomains'}${preload ? '; preload' : ''}`
}
