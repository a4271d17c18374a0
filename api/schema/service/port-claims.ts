/**
 * When a Service began to ask for each of its outside ports and addresses. The oldest claim wins a conflict, and the age of
 * the object cannot tell which that is: an old Service can be edited. Admission writes the annotation, and clients cannot.
 */
import type { Service } from '../generated/types/core-v1.ts'

export const claimsAnnotation = 'skein.local/port-claims'

export interface ClaimStamp {
  sinceMs: number
  /** `unknown`: the claim has no stamp, because an earlier release stored it or the API server chose the port. */
  author: 'administrator' | 'user' | 'unknown'
}

/** One entry of the annotation: what one request added. */
interface Entry {
  time: string
  byAdministrator?: boolean
  claims: string[]
}

/** The names of claims in the annotation. An external IP is its own name. */
export const claimNames = {
  port: (protocol: string | undefined, port: number): string => `${protocol ?? 'TCP'}/${port}`,
  nodePort: (port: number): string => `nodePort/${port}`,
  published: (port: number): string => `published/${port}`,
  loadBalancer: ({ spec }: Service): string => `LoadBalancer${spec?.loadBalancerIP ? `/${spec.loadBalancerIP}` : ''}`,
}

/** False for headless and ExternalName Services, and for those that are left to another service proxy. */
export const isProxied = ({ spec, metadata }: Service): boolean =>
  spec?.type !== 'ExternalName' &&
  (spec?.clusterIPs?.[0] ?? spec?.clusterIP) !== 'None' &&
  metadata?.labels?.['service.kubernetes.io/service-proxy-name'] === undefined

function claimsOf(service: Service): Set<string> {
  const { type, ports = [], externalIPs = [], healthCheckNodePort } = service.spec ?? {}
  const published = publishedPorts(service).map(claimNames.published)
  if (!isProxied(service)) return new Set(published)
  const isBalanced = type === 'LoadBalancer'
  const nodePorts = [healthCheckNodePort, ...ports.map(({ nodePort }) => nodePort)]
  return new Set([
    ...(isBalanced ? [claimNames.loadBalancer(service), sharingTerms(service)] : []),
    ...externalIPs,
    ...(isBalanced || externalIPs.length > 0 ? ports.map(({ protocol, port }) => claimNames.port(protocol, port)) : []),
    ...nodePorts.flatMap((port) => (port ? claimNames.nodePort(port) : [])),
    ...published,
  ])
}

/** A Service that changes the terms on which it shares a pool address must yield to those that it shared it with. */
function sharingTerms({ metadata, spec }: Service): string {
  const { annotations = {} } = metadata ?? {}
  const key = annotations['metallb.io/allow-shared-ip'] ?? annotations['metallb.universe.tf/allow-shared-ip']
  if (!key) return 'unshared'
  const pods = spec?.externalTrafficPolicy === 'Local' ? Object.entries(spec.selector ?? {}).sort() : null
  return `shared/${Bun.hash.crc32(JSON.stringify([key, pods])).toString(16)}`
}

export function publishedPorts({ metadata, spec }: Service): number[] {
  const text = metadata?.annotations?.['skein.local/publish']?.trim().toLowerCase() ?? ''
  if (text === 'true')
    return (spec?.ports ?? []).flatMap(({ protocol = 'TCP', port }) => (protocol === 'TCP' ? port : []))
  return text.split(/[\s,]+/, 200).flatMap((word) => Number(/^(\d+)\.?(:|$)/.exec(word)?.[1]) || [])
}

function entriesOf(service: Service): Entry[] {
  try {
    const entries = JSON.parse(service.metadata?.annotations?.[claimsAnnotation] ?? '[]') as Entry[]
    return entries.filter(({ time, claims }) => Array.isArray(claims) && Number.isFinite(Date.parse(time)))
  } catch {
    // An earlier release let a client write it. The claims count from the creation of the Service.
    return []
  }
}

/** The annotation for `service`, which replaces `current`. Undefined when there is nothing to record. */
export function stampedClaims(
  service: Service,
  current: Service | undefined,
  request: { nowMs: number; isByAdministrator(): boolean },
): string | undefined {
  const [wanted, before] = [claimsOf(service), current ? claimsOf(current) : new Set<string>()]
  const isNodePort = (name: string) => name.startsWith('nodePort/')
  // The API server fills in node ports that a client leaves out, after admission.
  const stays = (name: string) => before.has(name) && (wanted.has(name) || isNodePort(name))
  const entries = (current ? entriesOf(current) : [])
    .map((entry) => ({ ...entry, claims: entry.claims.filter(stays) }))
    .filter(({ claims }) => claims.length > 0)
  const added = [...wanted.difference(before)]
  if (current ? added.length > 0 : !added.every(isNodePort)) {
    const author = request.isByAdministrator() ? { byAdministrator: true } : {}
    entries.push({ time: new Date(request.nowMs).toISOString(), ...author, claims: added })
  }
  return entries.length > 0 ? JSON.stringify(entries) : undefined
}

/** The stamps of one Service. */
export class ClaimStamps {
  readonly #unstamped: ClaimStamp
  readonly #stamps = new Map<string, ClaimStamp>()
  /** When the Service made its newest claim on a load balancer address or port. */
  readonly latestMs: number

  constructor(service: Service) {
    const createdMs = Date.parse(service.metadata?.creationTimestamp ?? '') || 0
    this.#unstamped = { sinceMs: createdMs, author: 'unknown' }
    this.latestMs = createdMs
    for (const { time, byAdministrator, claims } of entriesOf(service)) {
      const sinceMs = Math.max(createdMs, Date.parse(time))
      for (const name of claims) this.#stamps.set(name, { sinceMs, author: byAdministrator ? 'administrator' : 'user' })
      if (claims.some((name) => /^(LoadBalancer|unshared|shared|TCP|UDP|SCTP)/.test(name)))
        this.latestMs = Math.max(this.latestMs, sinceMs)
    }
  }

  /** A port at an address is as young as the younger of the two, and a user's if a user added either. */
  of(first: string, second = first): ClaimStamp {
    const [one, other] = [this.#stamps.get(first) ?? this.#unstamped, this.#stamps.get(second) ?? this.#unstamped]
    if (one === other) return one
    const author = [one.author, other.author].includes('user') ? 'user' : [one, other].find(isStamped)!.author
    return { sinceMs: Math.max(one.sinceMs, other.sinceMs), author }
  }
}

const isStamped = ({ author }: ClaimStamp): boolean => author !== 'unknown'
