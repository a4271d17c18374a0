/** Which namespace owns a host name. The proxy, the certificate controller and publishing all ask here. Pure. */

import { keyOf } from '../../../../../api/client/reflector.ts'
import { type ClaimTime, canonicalHost, claimedHosts, claimTime } from '../../../../../api/object/host-claims.ts'
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import { ingressclasses, ingresses } from '../../../../../api/schema/generated/resources.ts'
import type { Ingress } from '../../../../../api/schema/generated/types/networking-v1.ts'
import { allowsNamespace, parentKey } from './attachment.ts'
import { budgetFactor } from './budget.ts'
import { controllerName, isOurIngress } from './classes.ts'
import { type Gateway, gatewayclasses, gateways, type Route, routeKinds } from './gateway-kinds.ts'
import { anyHost, byAge, nameOf, widerHosts } from './hosts.ts'
import { entryOf } from './model.ts'
import type { Objects } from './plan-input.ts'
import { shareAnnotation } from './setting-names.ts'
import { ingressRouteKinds } from './traefik-kinds.ts'

export type ClaimingObjects = Pick<Objects, 'list' | 'get' | 'hidden'>

interface Claim extends ClaimTime {
  host: string
  object: KubernetesObject
}

/** An owned host name or wildcard. */
interface Holding {
  first: Claim
  /** Namespaces that may use the host too. `*` stands for all. */
  guests: Set<string>
  /** Gateways with a listener for the host. Their `allowedRoutes` admit routes of other namespaces. */
  gateways: Gateway[]
  /** How many labels below it a wildcard reserves. */
  depth: number
}

/** Twice what the proxy serves for a namespace. Further names of a namespace are not reserved. */
const maxClaimsPerNamespace = 16_384

const namespaceOf = ({ metadata }: KubernetesObject) => metadata?.namespace ?? ''
const isRoute = ({ kind }: KubernetesObject) => routeKinds.some((ref) => ref.kind === kind)
const parentWildcard = (host: string) => `*${host.slice(host.indexOf('.'))}`
const knownHosts = new WeakMap<KubernetesObject, string[]>()

/**
 * The namespace that claimed a name first owns it, whatever the kind and class of the object. A wildcard claims the names
 * that it matches, except those that were claimed before it. Claims that both predate the API server's records keep the
 * rules of that release, so that an upgrade moves no traffic.
 */
export class HostOwners {
  readonly #objects: ClaimingObjects
  readonly #holdings = new Map<string, Holding>()
  /** By wildcard, the owned names that its certificate is valid for. */
  readonly #below = new Map<string, Holding[]>()
  readonly #ruleHosts = new Map<KubernetesObject, Set<string | undefined>>()

  constructor(objects: ClaimingObjects) {
    this.#objects = objects
    for (const claim of claimsInOrder(objects)) this.#add(claim)
  }

  /** All names and wildcards that have an owner. */
  get hosts(): Iterable<string> {
    return new Set([...this.#holdings.keys(), ...(this.#objects.hidden?.hosts ?? [])])
  }

  /** The namespace that owns exactly this name. */
  namespaceOf(host: string): string | undefined {
    return this.#holdings.get(host)?.first.object.metadata?.namespace
  }

  /** Why the proxy does not serve the host for this object at the nodes' addresses. */
  refusal(host: string, object: KubernetesObject): string | undefined {
    const name = canonicalHost(host)
    const holding = this.#holdingOf(name)
    if (!holding || this.#mayServe(holding, { host: name, object, ...claimTime(object, name) }))
      return this.#objects.hidden?.refusal(host, object)
    return `the host ${name} belongs to the older ${claimantOf(holding, name)}: ${advice(object)}`
  }

  /** Whether an object's wildcard or catch-all must leave out a host, because another namespace claimed the host before. */
  excludes(host: string, wildcard: string, object: KubernetesObject): boolean {
    const holding = this.#holdings.get(host)
    if (!holding) return this.#objects.hidden?.excludes(host, wildcard, object) ?? false
    const claim = { host: wildcard, object, ...claimTime(object, wildcard) }
    return byTime(holding.first, claim) < 0 && !this.#mayServe(holding, claim)
  }

  /** Why the object gets no certificate for the name. A key works on any server, so `allowedRoutes` do not grant one. */
  keyRefusal(name: string, object: KubernetesObject): string | undefined {
    const holding = this.#holdingOf(name)
    const claim = { host: name, object, ...claimTime(object, name) }
    const older = (this.#below.get(name) ?? []).filter(({ first }) => byTime(first, claim) < 0)
    const foreign = [holding, ...older].find((one) => one && !isWelcome(one, object))
    if (foreign) return `another namespace claimed ${foreign.first.host} first: ${advice(object)}`
    return this.#holdings.has(name) ? undefined : `${name} is not among the hosts: add it to them`
  }

  /** Why the object gets no DNS record for a name that it put into an annotation at this time. */
  recordRefusal(name: string, object: KubernetesObject, atMs: number): string | undefined {
    const claim = { host: name, object, atMs, isRecorded: true }
    // A later claim of the exact name must not hide an earlier wildcard.
    const older = [this.#holdingOf(name), this.#holdings.get(parentWildcard(name))].find(
      (one) => one && byTime(one.first, claim) <= 0 && (one.first.host === name || one.depth > 0),
    )
    if (!older || this.#mayServe(older, claim)) return undefined
    return `the host ${name} belongs to the older ${claimantOf(older, name)}: ${advice(object)}`
  }

  /** Whether the name itself, or a wildcard that matches it, has an owner. */
  hasOwner(name: string): boolean {
    return this.#holdingOf(name, true) !== undefined
  }

  /** Why the object may not publish the name. That exposes the owner's paths too, which an Ingress's guests may not do. */
  publishRefusal(name: string, object: KubernetesObject): string | undefined {
    const holding = this.#holdingOf(name, true)
    if (!holding) return `no Ingress or route has the host ${name}: add it to one`
    const { object: owner, isRecorded } = holding.first
    const isAllowed =
      owner.kind === 'Ingress' || owner.kind === 'IngressRoute'
        ? namespaceOf(owner) === namespaceOf(object)
        : isWelcome(holding, object) || (!isRecorded && this.#isAllowedByListener(holding, object))
    return isAllowed ? undefined : `${name} belongs to the namespace ${namespaceOf(owner)}: choose another`
  }

  #add(claim: Claim): void {
    const { host, object } = claim
    let holding = this.#holdingOf(host)
    if (holding && !this.#mayServe(holding, claim)) return
    if (holding?.first.host !== host) {
      holding = { first: claim, guests: new Set(), gateways: [], depth: 0 }
      this.#holdings.set(host, holding)
      if (!host.startsWith('*') && host.includes('.'))
        entryOf(this.#below, parentWildcard(host), () => []).push(holding)
    }
    if (object.kind === 'Gateway' && isWelcome(holding, object)) holding.gateways.push(object as Gateway)
    if (namespaceOf(object) !== namespaceOf(holding.first.object)) return
    if (host.startsWith('*')) holding.depth = Math.max(holding.depth, this.#depthOf(claim))
    // A route trusts its Gateways, which terminate TLS for it.
    const parents = isRoute(object) ? parentKeysOf(object as Route) : []
    for (const key of parents) holding.guests.add(key.split('/')[0]!)
    for (const sharer of [object, ...parents.flatMap((key) => this.#objects.get(gateways, key) ?? [])]) {
      for (const guest of guestsOf(sharer)) holding.guests.add(guest)
    }
  }

  /** A wildcard that is only in `tls` reserves nothing: many namespaces often use copies of one wildcard certificate. */
  #depthOf({ host, object }: Claim): number {
    if (object.kind === 'IngressRoute') return 1
    if (object.kind !== 'Ingress') return Number.POSITIVE_INFINITY
    const routed = entryOf(
      this.#ruleHosts,
      object,
      () => new Set((object as Ingress).spec?.rules?.map((rule) => rule.host)),
    )
    return Number(routed.has(host))
  }

  /**
   * The name's own, or that of the narrowest wildcard that reserves the name.
   * @param withTopLevel counts wildcards such as `*.com` too. They reserve nothing, or one object could block everybody.
   */
  #holdingOf(host: string, withTopLevel = false): Holding | undefined {
    for (const pattern of widerHosts(host)) {
      const holding = this.#holdings.get(pattern)
      if (!holding) continue
      if (pattern === host) return holding
      const labelsBelow = host.split('.').length - pattern.split('.').length + 1
      if (labelsBelow <= holding.depth && (withTopLevel || pattern.lastIndexOf('.') > 1)) return holding
    }
    return undefined
  }

  #mayServe(holding: Holding, { host, object, isRecorded }: Claim): boolean {
    if (isWelcome(holding, object)) return true
    const { first } = holding
    const isSameHost = first.host === host
    const isExclusive =
      object.kind === 'IngressRoute' || (isSameHost && [first.object.kind, object.kind].includes('Ingress'))
    if (!first.isRecorded && !isRecorded && !isExclusive) return true
    // A wildcard listener hands the names below it to the namespaces that it admits.
    return (isRoute(object) || !isSameHost) && this.#isAllowedByListener(holding, object)
  }

  #isAllowedByListener({ first, gateways }: Holding, object: KubernetesObject): boolean {
    return gateways.some((gateway) =>
      gateway.spec.listeners.some(
        (listener) =>
          canonicalHost(listener.hostname ?? anyHost) === first.host &&
          allowsNamespace(gateway, listener, namespaceOf(object), this.#objects),
      ),
    )
  }
}

const isWelcome = ({ first, guests }: Holding, object: KubernetesObject) =>
  namespaceOf(first.object) === namespaceOf(object) || guests.has(namespaceOf(object)) || guests.has('*')

const claimantOf = ({ first }: Holding, host: string) =>
  nameOf(first.object) + (first.host === host ? '' : `, which claimed ${first.host}`)

const advice = (object: KubernetesObject) =>
  `use another name, or ask its owner for the annotation ${shareAnnotation}=${namespaceOf(object)}`

/** At most 256, since they are added for each of the object's hosts. */
const guestsOf = ({ metadata }: KubernetesObject) =>
  metadata?.annotations?.[shareAnnotation]?.split(',', 256).map((guest) => guest.trim()) ?? []

const parentKeysOf = (route: Route) =>
  (route.spec?.parentRefs ?? []).flatMap((parent) => parentKey(route, parent) ?? [])

const byTime = (one: Claim, other: Claim) => one.atMs - other.atMs || byAge(one.object, other.object)

function claimsInOrder(objects: ClaimingObjects): Claim[] {
  const counts = new Map<string, number>()
  const all = [ingresses, gateways, ...routeKinds, ...ingressRouteKinds]
    .flatMap((ref) => objects.list<KubernetesObject>(ref))
    .sort(byAge)
  const claims = all.flatMap((object) => {
    if (!knownHosts.has(object)) knownHosts.set(object, claimedHosts(object))
    const count = counts.get(namespaceOf(object)) ?? 0
    const hosts = knownHosts
      .get(object)!
      .slice(0, maxClaimsPerNamespace * budgetFactor(objects, namespaceOf(object)) - count)
    counts.set(namespaceOf(object), count + hosts.length)
    return hosts.filter((host) => host !== anyHost).map((host) => ({ host, object, ...claimTime(object, host) }))
  })
  // Earlier releases gave a host to the oldest object that the proxy served it for. That object remains the owner.
  const routed = new Map<KubernetesObject, Set<string>>()
  const wasServed = ({ host, object }: Claim) => entryOf(routed, object, () => routedHosts(object, objects)).has(host)
  const served = new Set(claims.filter((one) => !one.isRecorded && wasServed(one)).map(({ host }) => host))
  return claims.filter((one) => one.isRecorded || !served.has(one.host) || wasServed(one)).sort(byTime)
}

/** The hosts that an object asks Skein's proxy to route at the nodes' addresses. */
function routedHosts(object: KubernetesObject, objects: ClaimingObjects): Set<string> {
  if (object.kind === 'Ingress') {
    const ingress = object as Ingress
    const rules = isOurIngress(ingress, objects.list(ingressclasses)) ? ingress.spec?.rules : undefined
    return new Set(rules?.flatMap(({ host }) => host ?? []))
  }
  const isAtNodes = (key: string) => {
    const spec = objects.get(gateways, key)?.spec
    const controller = spec && objects.get(gatewayclasses, spec.gatewayClassName)?.spec.controllerName
    return controller === controllerName && !spec?.addresses?.length
  }
  const keys = isRoute(object) ? parentKeysOf(object as Route) : [keyOf(object)]
  return new Set(keys.some(isAtNodes) ? knownHosts.get(object) : [])
}
