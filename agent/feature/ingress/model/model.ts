/** What the proxy shall do, whether an Ingress or a Gateway asked for it. All text in here has passed `checks.ts`. */
import type { KubernetesObject, ObjectMeta } from '../../../../api/object/object.ts'
import type { Cors, HeaderChanges } from './gateway-kinds.ts'

/** One port of a Service. */
export interface Upstream {
  /** `namespace/name:port`. */
  name: string
  /** `address:port` each. */
  endpoints: string[]
  protocol: 'http' | 'https' | 'h2c' | 'h2'
  /** A client's address stays with one endpoint. */
  hasAffinity: boolean
  /** What the Service itself asks for. */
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

/** What is done to a request and its answer, in this order. */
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
  /** How long the pod may be silent. */
  answerTimeoutMs?: number
}

export interface Target {
  weight: number
  /** Or the status that the proxy answers with itself. */
  to: Upstream | number
  treatment: RequestPolicy
}

/** `prefix` counts whole segments, `begin` characters. */
export interface PathMatch {
  kind: 'exact' | 'prefix' | 'begin' | 'pattern'
  value: string
  /** As its author wrote it: the longer goes first. */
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
  /** One at least, each of a weight above 0. */
  targets: Target[]
}

/** Each list in the order of precedence. */
export interface VirtualHost {
  rules: Rule[]
  /** For requests that none of `rules` takes. Many hosts share one such list. */
  fallback: Rule[]
}

export interface Certificate {
  /** Follows from the content. */
  id: string
  /** The chain, then the key. */
  pem: string
  /** The hosts that it is made out to. */
  names: string[]
}

/** TLS connections that go to pods as bytes. No targets: refused. */
export interface Stream {
  targets: Target[]
  /** None: TLS is passed through. */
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

/** One sentence for an object's author. */
export interface Problem {
  object: KubernetesObject
  reason: string
  message: string
}

/** Of an object that is stored. */
export const metadataOf = (object: KubernetesObject): ObjectMeta => object.metadata!

export const sharedSite = 'nodes'

export const everyPath: PathMatch = { kind: 'prefix', value: '/', length: 1 }

export const respondWith = (status: number): Target => ({ weight: 1, to: status, treatment: {} })

/** Made where it is not there yet. */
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

/** A name for content, which nobody can make other content have. */
export const digestOf = (text: string): string => Bun.SHA256.hash(text, 'hex').slice(0, 24)

/** Gateway API's order, which suits Ingress too. Rules that tie stay as they are: the older object's first. */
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
