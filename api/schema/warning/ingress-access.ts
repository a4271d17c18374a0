/**
 * The annotations with which ingress controllers restrict access. The proxy enforces some and closes the route for the
 * others. Admission uses the same function, so that `kubectl apply` warns of exactly that.
 */
import { isIP } from 'node:net'
import { haproxyRestriction, nginxRestriction } from './ingress-snippet.ts'

/** ingress-nginx, Traefik, AWS and Azure; F5 NGINX; the HAProxy controllers; APISIX, Kong and smaller ones. */
const controllerPrefixes = new Set([
  'ingress.kubernetes.io',
  'nginx.org',
  'nginx.com',
  'appprotect.f5.com',
  'haproxy.org',
  'haproxy.com',
  'haproxy-ingress.github.io',
  'haproxy.router.openshift.io',
  'ingress.appscode.com',
  'k8s.apisix.apache.org',
  'konghq.com',
  'higress.io',
  'ingress.pomerium.io',
  'zalando.org',
  'k8s.ngrok.com',
])

/** Whether an annotation is meant for some ingress controller. */
export const isForIngressController = (key: string): boolean =>
  key.includes('.ingress.kubernetes.io/') || (key.includes('/') && controllerPrefixes.has(key.split('/')[0]!))

const nginx = 'nginx.ingress.kubernetes.io/'
const traefik = 'traefik.ingress.kubernetes.io/'
const allowLists = /^((white|allow)-?list(-source-range)?|ip_(white|allow)list|inbound-cidrs)$/
const denyLists = /^(black|block|deny)-?list(-source-range)?$/

/** After the prefix. Each asks for a check that the proxy does not have. */
const restrictions = new Set([
  'auth-type',
  'auth-secret',
  'auth-url',
  'auth-uri',
  'auth-tls-secret',
  'oauth',
  'basic-auth-secret',
  'jwt-key',
  'jwt-keys',
  'policies',
  'policy',
  'allowed_users',
  'allowed_groups',
  'allowed_domains',
  'allowed_idp_claims',
  'allow_any_authenticated_user',
  'tls_downstream_client_ca_secret',
  'security-groups',
  'security-group-prefix-lists',
  'use-private-ip',
  'http-allow-methods',
  'http-block-methods',
  'domain-whitelist-source-range',
  'domain-blacklist-source-range',
  // These name other objects, which may hold access rules.
  'router.middlewares',
  'router.tls.options',
  'service.middlewares',
  'plugins',
  'plugin-config-name',
  'cr-backend',
  'modules',
  'traffic-policy',
])

/** These apply to the whole host in their own controllers, including the paths of other Ingresses. */
const hostWide = /^(server-snippets?|auth-tls-secret|frontend-config-snippet|domain-.*)$/

export interface UnenforcedRule {
  key: string
  /** The end of a sentence that begins with the annotation. */
  why: string
  isHostWide: boolean
}

export interface AccessRules {
  /** Addresses and CIDR ranges. */
  allowFrom?: string[]
  denyFrom?: string[]
  unenforced: UnenforcedRule[]
  /** The annotations that were enforced, or found to ask for nothing. */
  settled: string[]
}

const known = new WeakMap<object, AccessRules>()

/** Read once for each version of an object. The result must not be changed. */
export function accessRulesOf(annotations: Readonly<Record<string, string>> = {}): AccessRules {
  if (!known.has(annotations)) known.set(annotations, read(annotations))
  return known.get(annotations)!
}

function read(annotations: Readonly<Record<string, string>>): AccessRules {
  const rules: AccessRules = { unenforced: [], settled: [] }
  const textOf = (key: string) => annotations[key]?.trim().toLowerCase() ?? ''
  for (const key of Object.keys(annotations).filter(isForIngressController).sort()) {
    // Traefik ignores letter case, so `router.entryPoints` restricts access too.
    const name = (key.startsWith(traefik) ? key.toLowerCase() : key).slice(key.indexOf('/') + 1)
    const isList = allowLists.test(name) || denyLists.test(name)
    const value = textOf(key)
    const why = isList ? addRanges(rules, name, value) : value && obstacle(key, name, value, textOf)
    if (why) rules.unenforced.push({ key, why, isHostWide: hostWide.test(name) })
    else if (isList || (value === '' && restrictions.has(name))) rules.settled.push(key)
  }
  return rules
}

function addRanges(rules: AccessRules, name: string, value: string): string | undefined {
  const ranges = [...new Set(value.split(/[\s,]+/).filter(Boolean))].sort()
  const bad = ranges.find((range) => !isRange(range))
  if (bad) return `has ${JSON.stringify(bad.slice(0, 60))}, which is not an address or a range like 192.0.2.0/24`
  if (ranges.length === 0) return value && allowLists.test(name) ? 'has no address' : undefined
  if (denyLists.test(name)) rules.denyFrom = [...(rules.denyFrom ?? []), ...ranges]
  else if (rules.allowFrom && rules.allowFrom.join() !== ranges.join()) return 'differs from another allow list'
  else rules.allowFrom = ranges
  return undefined
}

export function isRange(range: string): boolean {
  const [, address = '', length = '0'] = /^([\da-f.:]+)(?:\/(\d{1,3}))?$/.exec(range) ?? []
  const family = isIP(address)
  return family !== 0 && Number(length) <= (family === 4 ? 32 : 128)
}

/** Why the proxy cannot enforce this annotation; nothing if it can, or if the value asks for no protection. */
function obstacle(key: string, name: string, value: string, textOf: (key: string) => string): string | undefined {
  const sibling = (other: string) => textOf(key.slice(0, -name.length) + other)
  const unsupported = 'asks for a check that the proxy does not support'
  if (/snippets?$|^config-(backend|frontend)/.test(name)) {
    const found =
      name === 'modsecurity-snippet' ? blockingRule(value) : (nginxRestriction(value) ?? haproxyRestriction(value))
    return found && `restricts access with ${JSON.stringify(found.slice(0, 60))}, and the proxy runs no snippets`
  }
  const unlessPassed = ['true', '1', 't'].includes(sibling('ssl-passthrough'))
    ? 'cannot be checked when TLS is passed through'
    : undefined
  switch (name) {
    case 'auth-url':
      return key.startsWith(nginx) ? unlessPassed : unsupported
    case 'proxy-ssl-verify':
      if (value !== 'on' && value !== 'true') return undefined
      if (!key.startsWith(nginx)) return unsupported
      return sibling('proxy-ssl-secret') ? unlessPassed : `needs ${nginx}proxy-ssl-secret`
    case 'router.middlewares':
    case 'router.tls.options':
      if (!key.startsWith(traefik)) return unsupported
      return key.endsWith(name) ? undefined : 'must be written in lower case'
    case 'router.entrypoints':
      return value.split(',').every((entry) => /^(web|websecure|https?)?$/.test(entry.trim()))
        ? undefined
        : 'names an entry point other than web and websecure'
    case 'scheme':
      return key.startsWith('alb.') && value === 'internal' ? 'asks for an address that is not public' : undefined
    case 'skipper-filter':
    case 'skipper-predicate':
      return /auth|jwt|token|oidc|webhook|opa|source|clientip/.test(value) ? unsupported : undefined
    case 'mutual-authentication':
      return value.includes('verify') ? unsupported : undefined
    case 'auth-tls-secret':
      if (sibling('auth-tls-verify-client') === 'off') return undefined
      return key.startsWith(nginx) ? unlessPassed : unsupported
    case 'auth-type':
    case 'auth-secret':
      if (!key.startsWith(nginx) || sibling('auth-type') !== 'basic') break
      return sibling('auth-secret') ? unlessPassed : `needs ${nginx}auth-secret`
  }
  const isOff = /^(auth-type|oauth|use-private-ip|allow_any_.*)$/.test(name) && ['none', 'false', 'off'].includes(value)
  return restrictions.has(name) && !isOff ? unsupported : undefined
}

const blockingRule = (snippet: string) =>
  /secruleengine\s+["']?on/.test(snippet)
    ? 'SecRuleEngine'
    : snippet.includes('secrule ') && /[",\s](deny|block|drop)[",\s]/.test(snippet)
      ? 'SecRule'
      : undefined

/** HAProxy's and Kong's controllers also read access rules on Services, and Kong's on routes. The proxy enforces none there. */
export function serviceAccessRule(annotations: Readonly<Record<string, string>> = {}): UnenforcedRule | undefined {
  const isRead = (key: string) =>
    /^(haproxy|konghq\.com|ingress\.kubernetes\.io)/.test(key) || key.toLowerCase().endsWith('/service.middlewares')
  const { unenforced, settled } = accessRulesOf(annotations)
  const list = settled.find((key) => isRead(key) && annotations[key] !== '')
  if (list) return { key: list, why: 'is enforced only on an Ingress', isHostWide: false }
  return unenforced.find(({ key }) => isRead(key))
}

/** For the event and for the warning of `kubectl apply`. */
export const closedMessage = ({ key, why }: UnenforcedRule): string =>
  `every request is refused with 503, because the annotation ${key} ${why}: correct it, or protect the site in another way and remove it`
