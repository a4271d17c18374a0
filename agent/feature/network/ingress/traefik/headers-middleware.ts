import type { Fields } from '../../../../framework/fields/fields.ts'
import { checkedCors, checkedHeaders } from '../model/checks.ts'
import type { RequestPolicy } from '../model/model.ts'
import type { Sources } from '../model/sources.ts'
import type { HeaderEdits } from '../model/template.ts'
import { few, setOrRemove } from '../nginx/values.ts'
import { schemeRedirect } from './path-middlewares.ts'

/** The proxy manages these itself. Many manifests set them for WebSockets, which work without that. */
const ofConnection = /^(connection|upgrade)$/i

function customHeaders(given: Fields): HeaderEdits {
  const names = few(Object.keys(given.values)).filter((name) => !ofConnection.test(name))
  return checkedHeaders(setOrRemove(names.map((name) => ({ name, value: oneLine(given.text(name) ?? '') }))))
}

/** Long values are often YAML blocks. */
const oneLine = (text: string) => text.replace(/[\r\n]/g, ' ').trim()

function cors(options: Fields, sources: Sources): RequestPolicy['literalCors'] {
  const given = {
    allowOrigins: options.texts('accessControlAllowOriginList'),
    originPatterns: options.texts('accessControlAllowOriginListRegex').map((one) => sources.pattern(one, 'anywhere')),
    allowMethods: options.texts('accessControlAllowMethods'),
    allowHeaders: options.texts('accessControlAllowHeaders'),
    exposeHeaders: options.texts('accessControlExposeHeaders'),
    allowCredentials: options.flag('accessControlAllowCredentials'),
    maxAge: options.number('accessControlMaxAge'),
    addsVary: options.flag('addVaryHeader') ?? false,
  }
  checkedCors(given)
  return Object.values(given).flat().some(Boolean) ? given : undefined
}

export function headers(options: Fields, { sources }: { sources: Sources }): RequestPolicy {
  const when = (name: string, text: string) => (options.flag(name) ? text : '')
  const seconds = options.number('stsSeconds')
  const hsts = seconds
    ? `max-age=${seconds}${when('stsIncludeSubdomains', '; includeSubDomains')}${when('stsPreload', '; preload')}`
    : undefined
  const set = Object.entries({
    'Strict-Transport-Security': when('forceSTSHeader', hsts ?? ''),
    'X-Frame-Options': options.text('customFrameOptionsValue') ?? when('frameDeny', 'DENY'),
    'X-Content-Type-Options': when('contentTypeNosniff', 'nosniff'),
    'X-XSS-Protection': options.text('customBrowserXSSValue') ?? when('browserXssFilter', '1; mode=block'),
    'Content-Security-Policy': options.text('contentSecurityPolicy'),
    'Content-Security-Policy-Report-Only': options.text('contentSecurityPolicyReportOnly'),
    'Referrer-Policy': options.text('referrerPolicy'),
    'Permissions-Policy': options.text('permissionsPolicy'),
    'Feature-Policy': options.text('featurePolicy'),
  }).flatMap(([name, value]) => (value ? { name, value: oneLine(value) } : []))
  const isTemporary = options.flag('sslTemporaryRedirect')
  return {
    // A preflight response ends at the first step, and gets none of the other headers.
    chain: [{ literalCors: cors(options, sources) }],
    substitution: options.flag('sslRedirect') || isTemporary ? schemeRedirect('https', !isTemporary) : undefined,
    hsts,
    requestHeaders: [customHeaders(options.child('customRequestHeaders'))],
    responseHeaders: [checkedHeaders({ set }), customHeaders(options.child('customResponseHeaders'))],
  }
}
