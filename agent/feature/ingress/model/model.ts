/** The desired state of the proxy, for both Ingresses and Gateways. All text in it has passed `checks.ts`. */
import type { KubernetesObject, ObjectMeta } from '../../../../api/object/object.ts'
import type { Cors, HeaderChanges } from './gateway-kinds.ts'

/** One port of a Service. */
export interface Upstream {
  /** `namespace/name:port`. */
  name: string
  /** `address:port` each. */
  endpoints: string[]
  /** The endpoints for routes with a sticky cookie, which leave an unreachable node later. By default `endpoints`. */
  stickyEndpoints?: string[]
  protocol: 'http' | 'https' | 'h2c' | 'h2'
  /** ClientIP session affinity. */
  hasAffinity: boolean
  /** The sticky cookie from the Service's annotations. */
  sticky?: StickyCookie
}

export interface StickyCookie {
  name: string
  path?: string
  maxAgeSeconds?: number
  isSecure: boolean
  sameSite?: string
}

export type PathChange =
  | { kind: 'whole'; to: string }
  | { kind: 'prefix'; segments: number; to: string }
  /** `to` may name the pattern's groups: `$1`. */
  | { kind: 'pattern'; pattern: string; to: string }

export type Redirect = { status: number } & ({ location: string } | { scheme: string; host?: string; port?: number })

/** What is applied to a request and its response, in this order. */
export interface RequestPolicy {
  allowFrom?: string[]
  denyFrom?: string[]
  forcesTls?: boolean
  cors?: Cors
  /** `id` is a key of the plan's `passwords`. */
  passwords?: { id: string; realm: string }
  maxBodyBytes?: number
  path?: PathChange
  redirect?: Redirect
  requestHeaders?: HeaderChanges[]
  responseHeaders?: HeaderChanges[]
  /** `share` is from 0 to 1. */
  mirrors?: { upstream: Upstream; share: number }[]
  sticky?: StickyCookie
  connectTimeoutMs?: number
  /** How long to wait for the pod's response. */
  answerTimeoutMs?: number
}

export interface Target {
  weight: number
  /** An upstream, or the HTTP status with which the proxy responds itself. */
  to: Upstream | number
  treatment: RequestPolicy
}

/** `prefix` matches whole segments, and `begin` matches characters. */
export interface PathMatch {
  kind: 'exact' | 'prefix' | 'begin' | 'pattern'
  value: string
  /** The length of the path as the user wrote it. Longer paths take precedence. */
  length: number
}

export interface ValueMatch {
  of: 'method' | 'header' | 'query' | 'cookie'
  name: string
  value: string
  isPattern?: boolean
}

export interface Rule {
  path: PathMatch
  values: ValueMatch[]
  /** At least one, each with a weight above 0. */
  targets: Target[]
}

/** Each list in the order of precedence. */
export interface VirtualHost {
  rules: Rule[]
  /** For requests that match none of `rules`. Many hosts share one such list. */
  fallback: Rule[]
}

export interface Certificate {
  /** A digest of the content. */
  id: string
  /** The chain, then the key. */
  pem: string
  /** The DNS names in the certificate. */
  names: string[]
}

/** TLS connections that are forwarded to pods as TCP. Without targets they are refused. */
export interface Stream {
  targets: Target[]
  /** Empty for TLS passthrough. */
  certificates: Certificate[]
}

/** What one port serves at some addresses. The keys are host patterns: see `hosts.ts`. */
export interface Site {
  /** `sharedSite`, or the key of a Gateway that has an address of its own. */
  name: string
  /** Absent: all addresses that no other site has. */
  addresses?: string[]
  hosts: Map<string, VirtualHost>
  /** An empty list stands for the default certificate. */
  certificates: Map<string, Certificate[]>
  streams: Map<string, Stream>
  /** For the values of those three maps, the object that added each. */
  authors: Map<object, KubernetesObject>
}

export interface Port {
  isTls: boolean
  sites: Map<string, Site>
}

export type Ports = Map<number, Port>

/** A problem to report on an object. */
export interface Problem {
  object: KubernetesObject
  reason: string
  message: string
}

/** A stored object always has metadata. */
export const metadataOf = (object: KubernetesObject): ObjectMeta => object.metadata!

export const sharedSite = 'nodes'

export const everyPath: PathMatch = { kind: 'prefix', value: '/', length: 1 }

export const respondWith = (status: number): Target => ({ weight: 1, to: status, treatment: {} })

/** Returns the site, and creates it if it is missing. */
export function siteOf(ports: Ports, number: number, isTls: boolean, name = sharedSite): Site {
  const { sites } = entryOf(ports, number, () => ({ isTls, sites: new Map() }))
  return entryOf(sites, name, () => ({
    name,
    hosts: new Map(),
    certificates: new Map(),
    streams: new Map(),
    authors: new Map(),
  }))
}

export function entryOf<K, V>(map: Map<K, V>, key: K, make: () => NoInfer<V>): V {
  if (!map.has(key)) map.set(key, make())
  return map.get(key)!
}

/** A collision-resistant name for content. */
export const digestOf = (text: string): string => Bun.SHA256.hash(text, 'hex').slice(0, 24)

/** Gateway API's precedence, which suits Ingress too. Rules that tie keep their order, so the older object's wins. */
export function byPrecedence(one: Rule, other: Rule): number {
  const more = (of: ValueMatch['of']) =>
    other.values.filter((value) => value.of === of).length - one.values.filter((value) => value.of === of).length
  return (
    Number(other.path.kind === 'exact') - Number(one.path.kind === 'exact') ||
    other.path.length - one.path.length ||
    more('method') ||
    more('header') ||
    more('query') ||
    more('cookie')
  )
}

/** The ConfigMap with the responses to pending ACME challenges, by token. */
export const challengesName = 'skein-acme-challenges'
