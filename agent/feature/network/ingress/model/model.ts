/** The desired state of the proxy, for both Ingresses and Gateways. All text in it has passed `checks.ts`. */

import type { KubernetesObject, ObjectMeta } from '../../../../../api/object/object.ts'
import type { Cors } from './gateway-kinds.ts'
import type { Header, HeaderEdits, Template } from './template.ts'

/** One port of a Service. */
export interface Upstream {
  /** `namespace/name:port`. */
  name: string
  /** `address:port` each. */
  endpoints: string[]
  /** The endpoints for routes with a sticky cookie, which leave an unreachable node later. By default `endpoints`. */
  stickyEndpoints?: string[]
  /** `negotiated` is TLS with HTTP/2 or HTTP/1.1, as the pod chooses. */
  protocol: 'http' | 'https' | 'h2c' | 'h2' | 'negotiated'
  /** ClientIP session affinity. */
  hasAffinity: boolean
  /** The sticky cookie from the Service's annotations. */
  sticky?: StickyCookie
  /** The Service asks for its own name in the Host header. */
  hidesHost?: boolean
  /** The port has no `appProtocol`, and Traefik would use TLS for it. */
  suggestsTls?: boolean
  /** Without an `authority` the server's certificate is not verified. `serverName` is by default the request's host. */
  tls?: { serverName?: string; authority?: Authority; certificate?: Certificate }
  /** The address from which the endpoints in a range are reached. */
  source?: { address: string; range: string }
}

/** CA certificates with their revocation lists. */
export interface Authority {
  id: string
  /** The last 16 bytes of each certificate, in hex. */
  signatures: string[]
  /** As PEM. They are written once, so they do not count as settings of each route. */
  files(): { pem: string; revoked: string }
}

export interface StickyCookie {
  name: string
  path?: string
  maxAgeSeconds?: number
  isSecure: boolean
  /** Leaves out HttpOnly. */
  allowsScripts?: boolean
  sameSite?: string
  domain?: string
}

export type PathChange = { kind: 'whole'; to: string } | { kind: 'prefix'; segments: number; to: string }

/** Changes the path of the requests that match, or redirects them. */
export interface Rewrite {
  /** From `Sources.pattern`. */
  pattern: string
  /** Replaces the whole path. The pattern sees the decoded path, and its groups are encoded again. */
  to: Template
  /** Goes before the client's query. */
  query?: Template
  dropsQuery?: boolean
  redirectStatus?: number
}

/** Replaces every match in the encoded path, as earlier steps have left it. */
export interface Substitution {
  pattern: string
  /** Text, and the numbers of groups. */
  to: (string | number)[]
  /** The pattern sees the whole URL instead, and the client is redirected if that changes. */
  redirect?: 'permanent' | 'temporary'
  /** The request header that gets the previous path. */
  pathHeader?: string
  /** The request header that gets the first group of a pattern that begins with `^`. */
  groupHeader?: string
}

export type Redirect = { status: number } & ({ location: Template } | { scheme: string; host?: string; port?: number })

/** A request without a body that the proxy makes for a client. */
export interface Subrequest {
  /** With `ownPort`, this proxy routes it by its Host header. */
  to: Upstream | { ownPort: number }
  method: Template
  target: Template
  /** Must include Host. */
  headers: Header[]
}

/** The subrequest also has the client's headers. A 2xx response admits the client. 401 and 403 are passed on. */
export interface ForwardAuth extends Subrequest {
  /** The client's headers that are sent, if not all. */
  onlyHeaders?: string[]
  /** The client gets any response other than 2xx as it is. */
  relaysRefusal?: boolean
  /** Go from the service's response to the pod. The client's own values never do. */
  copiedHeaders: string[]
  /** Where the client is sent instead of a 401. */
  signIn?: Template
  /** When the client gets the service's cookies. */
  cookies?: 'always' | 'unlessError'
}

/** A host can use one CA. Rules with another one refuse every request. */
export interface ClientCertificate {
  authority: Authority
  mode: 'required' | 'optional' | 'unverified'
  /** How many intermediate certificates the client may add. */
  maxDepth?: number
  subjectPattern?: string
  errorPage?: Template
}

/** Counted on each node. */
export interface Limit {
  /** Begins with `namespace/`. Routes with the same id share their counters. */
  id: string
  /** By default the client's address. */
  key?: Template
  /** With a `rate` the size of a burst, up to 4 million. Otherwise the number of concurrent requests. */
  capacity: number
  /** Whole numbers. */
  rate?: { requests: number; periodMs: number }
  exempt?: string[]
  status: number
}

/** What is applied to a request and its response, in this order. */
export interface RequestPolicy {
  /**
   * Policies that are applied first, in order. Each changes the response in reverse order, if the request reached it. Their
   * fields from `mirrors` on are not read.
   */
  chain?: RequestPolicy[]
  allowFrom?: string[]
  denyFrom?: string[]
  /** Requests with a header that matches are refused. */
  denyHeaders?: { name: string; pattern: string }[]
  forcesTls?: boolean
  /** By default 308. */
  tlsRedirectStatus?: number
  clientCertificate?: ClientCertificate
  /** `isStatic`: every response for an allowed origin has all the headers, and `*` is sent as it is. */
  cors?: Cors & { isStatic?: boolean }
  /** CORS as in Traefik: the values are sent as they are, and only the origin depends on the request. */
  literalCors?: Cors & { originPatterns: string[]; addsVary: boolean }
  limits?: Limit[]
  /** `id` is a key of the plan's `passwords`. */
  passwords?: { id: string; realm: string }
  forwardAuth?: ForwardAuth
  /** It is enough to pass one of `allowFrom`, `passwords` and `forwardAuth`. */
  needsOneCheck?: boolean
  maxBodyBytes?: number
  /** Resolves dot segments, merges slashes, and decodes the characters that need no encoding. */
  normalizesPath?: boolean
  substitution?: Substitution
  path?: PathChange
  rewrite?: Rewrite
  redirect?: Redirect
  requestHeaders?: HeaderEdits[]
  /** Replaces a pod's responses with these statuses. `{status}` in the subrequest stands for the status. */
  errorPages?: Subrequest & { statuses: [first: number, last: number][] }
  /** Replaces the beginning of a pod's Location header. */
  locationChange?: { from: string; to: Template }
  /** Replace the Domain, or the beginning of the Path, of a pod's cookies. */
  cookieChanges?: { attribute: 'domain' | 'path'; from: string; to: string }[]
  responseHeaders?: HeaderEdits[]
  /** The value of Strict-Transport-Security over HTTPS. */
  hsts?: string
  /** `share` is from 0 to 1. */
  mirrors?: { upstream: Upstream; share: number; host?: string }[]
  /** The media types that are compressed with gzip. An empty list stands for all. */
  compressedTypes?: string[]
  /** Requests with the same value go to the same pod. */
  hashBy?: Template
  /** Outside a rewrite, the groups in templates are those of this pattern in the decoded path. */
  pathPattern?: string
  /** The size of response head that the route needs. */
  headBytes?: number
  /** Overrides the proxy's setting. */
  logsRequests?: boolean
  sticky?: StickyCookie
  /** Request headers that are removed first, unless a trusted proxy has sent the request. */
  proxyOnlyHeaders?: string[]
  /** Even an idempotent request is not sent again after a pod may have received it. */
  repeatsNothing?: boolean
  connectAttempts?: number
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
  /** The value for `client` is a checked address range. */
  of: 'method' | 'header' | 'query' | 'cookie' | 'host' | 'path' | 'wholeQuery' | 'client'
  name: string
  value: string
  isPattern?: boolean
  isNegated?: boolean
}

export interface Rule {
  path: PathMatch
  values: ValueMatch[]
  /** At least one, each with a weight above 0. */
  targets: Target[]
  /** Set for Traefik's routes. A host that has one orders all its rules by priority, the highest first. */
  router?: { priority: number; object: KubernetesObject }
  /** The Ingress or route for which its requests are counted. By default the router's object. */
  owner?: KubernetesObject
  /** Of its Ingress. */
  namespace?: string
  /** It applies only if no other rule of the host matches. */
  isLastResort?: boolean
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
  /** Rules without a host are merged from all namespaces, so their entry has many authors. */
  catchAllAuthors: Set<KubernetesObject>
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
  /** It is about an object that does not exist. */
  isMissing?: true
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
    catchAllAuthors: new Set(),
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
    Number(one.isLastResort ?? false) - Number(other.isLastResort ?? false) ||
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

/** A policy's chain, followed by the policy itself. */
export const stepsOf = (policy: RequestPolicy): RequestPolicy[] => [...(policy.chain ?? []).flatMap(stepsOf), policy]

/** A route with more rate and concurrency limits is refused. */
export const maxCounters = 6
