/** The names that objects ask for, by the rules of ExternalDNS's sources. Pure. */
import {
  annotatedNames,
  claimedHosts,
  claimTime,
  dnsClaim,
  externalDnsAnnotation,
} from '../../../../../api/object/host-claims.ts'
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import { ingresses, services } from '../../../../../api/schema/generated/resources.ts'
import type { Service } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { Ingress } from '../../../../../api/schema/generated/types/networking-v1.ts'
import { isIpv4 } from '../../../../network/ownership/node-report.ts'
import {
  allowsNamespace,
  byAge,
  type ClaimingObjects,
  commonHost,
  type Gateway,
  gateways,
  ourIngressRoutes,
  parentKey,
  type Route,
  routeKinds,
} from '../../ingress/index.ts'
import type { SiteAddresses } from './site-addresses.ts'

export interface Claim {
  name: string
  object: KubernetesObject
  atMs: number
  /** The name is only in the `hostname` annotation. */
  isAnnotated: boolean
  /** Addresses or host names. Undefined if the object can never have any. */
  targets: string[] | undefined
}

/** The oldest claim comes first. */
export function claimsIn(objects: ClaimingObjects, addressesFor: (object: KubernetesObject) => SiteAddresses): Claim[] {
  const gatewayTargets = (gateway: Gateway) =>
    annotatedTargets(gateway) ??
    addressesFor(gateway).choose(gateway.status?.addresses?.map(({ value }) => value) ?? [])
  const routeClaims = (route: Route): Claim[] => {
    const attached = attachmentsOf(route, objects)
    const targetsOf = (name: string) => {
      const serving = attached.filter(({ host }) => host === name || annotatedNames(route, 'hostname').includes(name))
      return serving.flatMap(({ gateway }) => gatewayTargets(gateway))
    }
    // A route keeps its records while its status is missing.
    const hosts = attached.length > 0 ? attached.map(({ host }) => host) : claimedHosts(route)
    return claimsOf(route, hosts, targetsOf).map((claim) => {
      const atMs = attached.find(({ host }) => host === claim.name)?.atMs ?? 0
      return { ...claim, atMs: Math.max(claim.atMs, atMs) }
    })
  }
  return [
    ...objects
      .list(services)
      .flatMap((one) => claimsOf(one, [], () => annotatedTargets(one) ?? serviceTargets(one, addressesFor(one)))),
    ...objects
      .list(ingresses)
      .flatMap((one) =>
        claimsOf(one, ingressHosts(one), () => annotatedTargets(one) ?? addressesFor(one).choose(statusTargets(one))),
      ),
    ...ourIngressRoutes(objects).flatMap((one) =>
      claimsOf(one, claimedHosts(one), () => annotatedTargets(one) ?? addressesFor(one).ofProxy()),
    ),
    ...objects.list(gateways).flatMap((one) => claimsOf(one, [], () => gatewayTargets(one))),
    ...routeKinds.flatMap((kind) => objects.list(kind)).flatMap(routeClaims),
  ].sort((one, other) => one.atMs - other.atMs || byAge(one.object, other.object))
}

function claimsOf(object: KubernetesObject, hosts: string[], targetsOf: (name: string) => Claim['targets']): Claim[] {
  if ((externalDnsAnnotation(object, 'controller') ?? 'dns-controller') !== 'dns-controller') return []
  const source = externalDnsAnnotation(object, `${object.kind === 'Ingress' ? 'ingress' : 'gateway'}-hostname-source`)
  const defined = new Set(source === 'annotation-only' ? [] : hosts)
  const annotated = source === 'defined-hosts-only' ? [] : annotatedNames(object, 'hostname')
  return [...new Set([...defined, ...annotated])].map((name) => {
    const isAnnotated = !defined.has(name)
    const { atMs } = claimTime(object, isAnnotated ? dnsClaim(name) : name)
    return { name, object, isAnnotated, atMs, targets: targetsOf(name) }
  })
}

/** A wildcard that is only in `tls` describes a certificate, which many namespaces may share. */
function ingressHosts(ingress: Ingress): string[] {
  const routed = new Set(ingress.spec?.rules?.map(({ host }) => host))
  return claimedHosts(ingress).filter((host) => !host.startsWith('*') || routed.has(host))
}

function annotatedTargets(object: KubernetesObject): string[] | undefined {
  const targets = annotatedNames(object, 'target')
  return targets.length > 0 ? targets : undefined
}

const statusTargets = ({ status }: Service | Ingress): string[] =>
  status?.loadBalancer?.ingress?.flatMap(({ ip, hostname }) => ip ?? hostname ?? []) ?? []

/** A pool gives one address of each family. Any further ones are the nodes', which do not fail over. */
function balancerTargets(service: Service): string[] {
  const all = statusTargets(service)
  const isFromPool = service.status?.conditions?.some(({ reason }) => reason === 'IPAllocated')
  return isFromPool ? all.filter((one) => one === all.find((first) => isIpv4(first) === isIpv4(one))) : all
}

function serviceTargets(service: Service, site: SiteAddresses): string[] | undefined {
  const { type, externalName = '', externalIPs = [] } = service.spec ?? {}
  if (type === 'ExternalName') return [externalName]
  if (externalIPs.length > 0) return site.choose(externalIPs)
  if (type === 'LoadBalancer') return site.choose(balancerTargets(service))
  return type === 'NodePort' ? site.ofNodes(service.spec?.ipFamilies ?? ['IPv4']) : undefined
}

/** The hosts that a route has in common with the listeners that accepted it, and since when it has them. */
function attachmentsOf(route: Route, objects: ClaimingObjects): { gateway: Gateway; host: string; atMs: number }[] {
  const own = claimedHosts(route)
  return (route.status?.parents ?? []).flatMap(({ parentRef, conditions }) => {
    const gateway = objects.get(gateways, parentKey(route, parentRef) ?? '')
    if (!gateway || !conditions?.some(({ type, status }) => type === 'Accepted' && status === 'True')) return []
    return gateway.spec.listeners
      .filter(({ name, port }) => (parentRef.sectionName ?? name) === name && (parentRef.port ?? port) === port)
      .filter((listener) => allowsNamespace(gateway, listener, route.metadata!.namespace!, objects))
      .flatMap(({ hostname = '*' }) =>
        (own.length > 0 ? own : ['*']).flatMap((host) => commonHost(host, hostname) ?? []),
      )
      .map((host) => ({ gateway, host, atMs: own.includes(host) ? 0 : claimTime(gateway, host).atMs }))
  })
}
