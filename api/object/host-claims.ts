/** The host names that an Ingress, Gateway or route claims, and the API server's record of when it claimed them. */
import { isObject } from './json-value.ts'
import type { KubernetesObject, ObjectMeta } from './object.ts'
import { millisOf } from './time.ts'

/** Holds a `ClaimRecord` as JSON. Only the API server writes it: it replaces whatever a client sends. */
export const hostClaimsAnnotation = 'skein.local/host-claims'

export const claimingResources = new Set([
  'ingresses.networking.k8s.io',
  'ingressroutes.traefik.io',
  'ingressroutes.traefik.containo.us',
  ...['gateways', 'httproutes', 'grpcroutes', 'tlsroutes'].map((name) => `${name}.gateway.networking.k8s.io`),
])

/** Times are RFC 3339 with milliseconds, because `creationTimestamp` cannot order two claims of the same second. */
export interface ClaimRecord {
  /** The time of every claim that is not in `added`. Absent on objects that an earlier release created. */
  created?: string
  /** The claims that later updates added. */
  added?: Record<string, string>
}

interface ClaimedListener {
  protocol: string
  port: number
  hostname?: string
}

/** The fields of all these kinds that name hosts. */
interface ClaimingSpec {
  rules?: { host?: string }[]
  tls?: { hosts?: string[] }[]
  listeners?: ClaimedListener[]
  hostnames?: string[]
  routes?: { match?: string }[]
}

/** DNS ignores letter case and a trailing dot, so claims do too. */
export const canonicalHost = (host: string): string => host.toLowerCase().replace(/\.$/, '')

/** A listener also claims its port for its host, as plain HTTP or as TLS. */
export const listenerClaim = ({ protocol, port, hostname }: ClaimedListener): string =>
  `${protocol === 'HTTP' ? 'http' : 'tls'}://${canonicalHost(hostname ?? '*')}:${port}`

/** Admission sees objects before validation, and anybody's CRDs may define the Gateway API kinds. */
const listed = <T>(value: T[] | undefined): T[] => (Array.isArray(value) ? value.filter(Boolean) : [])

/** The names in the `Host` matchers of a Traefik rule, even if the rest of the rule is malformed. */
export function hostsInRule(rule: unknown): string[] {
  const calls = typeof rule === 'string' ? [...rule.matchAll(/!?Host(?:Header)?\s{0,8}\(([^()]*)/gi)] : []
  return calls
    .filter(([call]) => !call.startsWith('!'))
    .flatMap(([, names]) => names!.match(/[^\s`'",]+/g) ?? [])
    .map(canonicalHost)
}

/** Canonical and distinct. A listener without a hostname gives `*`. */
export function claimedHosts(object: KubernetesObject): string[] {
  const { rules, tls, listeners, hostnames, routes } = (object as { spec?: ClaimingSpec }).spec ?? {}
  const hosts = [
    ...listed(rules).map(({ host }) => host),
    ...listed(tls).flatMap(({ hosts }) => listed(hosts)),
    ...listed(listeners).map(({ hostname }) => hostname ?? '*'),
    ...listed(hostnames),
    ...listed(routes).flatMap(({ match }) => hostsInRule(match)),
  ]
  return [...new Set(hosts.flatMap((host) => (typeof host === 'string' && canonicalHost(host)) || []))]
}

/** An annotation of ExternalDNS, under its current prefix or the one that it used before version 0.22. */
export const externalDnsAnnotation = ({ metadata }: KubernetesObject, name: string): string | undefined =>
  metadata?.annotations?.[`external-dns.kubernetes.io/${name}`] ??
  metadata?.annotations?.[`external-dns.alpha.kubernetes.io/${name}`]

const maxAnnotatedNames = 100

/** The canonical items of an annotation of ExternalDNS that holds a list. Items beyond the limit are ignored. */
export function annotatedNames(object: KubernetesObject, annotation: 'hostname' | 'target'): string[] {
  const items = String(externalDnsAnnotation(object, annotation) ?? '').match(/[^\s,]+/g) ?? []
  return [...new Set(items.slice(0, maxAnnotatedNames).map(canonicalHost))]
}

/** A name in the `hostname` annotation claims a DNS record, but no route of the proxy. */
export const dnsClaim = (name: string): string => `dns:${name}`

/** Hosts, listener ports and DNS records. */
export function claimsOf(object: KubernetesObject): string[] {
  const listeners = listed((object as { spec?: ClaimingSpec }).spec?.listeners)
  const valid = listeners.filter(({ hostname = '' }) => typeof hostname === 'string')
  return [...claimedHosts(object), ...valid.map(listenerClaim), ...annotatedNames(object, 'hostname').map(dnsClaim)]
}

export function claimRecordOf({ metadata }: KubernetesObject): ClaimRecord {
  try {
    const { created, added } = JSON.parse(metadata?.annotations?.[hostClaimsAnnotation] ?? '{}')
    return {
      created: typeof created === 'string' ? created : undefined,
      added: isObject(added) ? (added as Record<string, string>) : undefined,
    }
  } catch {
    // An earlier release stored a client's value unchecked. The object counts as having no record.
    return {}
  }
}

export interface ClaimTime {
  atMs: number
  /** False for a claim that an earlier release accepted. */
  isRecorded: boolean
}

const records = new WeakMap<KubernetesObject, ClaimRecord>()

/**
 * For a stored object. The time is never before `creationTimestamp`, so a record that was forged through a node of an
 * earlier release gains no more than that release allowed anyway.
 */
export function claimTime(object: KubernetesObject, claim: string): ClaimTime {
  if (!records.has(object)) records.set(object, claimRecordOf(object))
  const { created, added = {} } = records.get(object)!
  const recordedMs = millisOf(Object.hasOwn(added, claim) ? String(added[claim]) : created)
  const createdMs = millisOf((object.metadata as ObjectMeta | undefined)?.creationTimestamp) || 0
  return { atMs: Math.max(createdMs, recordedMs || 0), isRecorded: !Number.isNaN(recordedMs) }
}
