import type { Namespace, Node, Service } from '../../api/schema/generated/types/core-v1.ts'
import type { EndpointSlice } from '../../api/schema/generated/types/discovery-v1.ts'
import type { Surroundings } from './address/endpoint-selection.ts'
import type { Frontend } from './address/frontend.ts'
import type { ClusterView } from './cluster-state/cluster-view.ts'
import type { SiteEndpoints } from './cluster-state/site-endpoints.ts'
import type { AllowRule } from './host-firewall/chain.ts'
import type { HostFirewall } from './host-firewall/host-firewall.ts'
import type { Listener } from './ownership/node-report.ts'
import type { PortOwners } from './ownership/port-owners.ts'
import { Publications } from './ownership/publications.ts'
import type { RoutedTraffic } from './services/guard.ts'
import type { HealthChecks } from './services/health-checks.ts'
import type { ServiceRules } from './services/service-rules.ts'
import type { ServiceSync } from './services/service-sync.ts'

/** What those who bring clients in from outside may see of a node's network, and add to it. Keys are `namespace/name`. */
export interface NetworkAccess {
  service(key: string): Service | undefined
  /** With this site's pods as their nodes know them. */
  slices(key: string): EndpointSlice[]
  /** For `reachableEndpoints`. A change is reported as a change of the Services that it concerns. */
  surroundings(): Surroundings
  nodes(): Node[]
  namespace(name: string): Namespace | undefined
  /** Who has which outside port. */
  portOwners(): PortOwners | undefined
  /** Sockets of this node's entrance, each with the namespace whose own claims it must not block. */
  setPublishedListeners(listeners: Listener[]): void
  /** Calls for each service that there is, and whenever one or its endpoints change. */
  followServices(changed: (key: string) => void): void
  /**
   * Replaces an owner's frontends, whose endpoints are TCP sockets of this node: the host's firewall lets clients get there.
   * Resolves once the rules are in force.
   */
  leadHere(owner: string, frontends: Frontend[]): Promise<void>
  /** Replaces what the host's firewall lets come to this host for an owner. */
  admit(owner: string, allowRules: AllowRule[]): void
  /** Replaces what BGP routes bring to this node. */
  setRouted(routed: RoutedTraffic): void
  /** False if changes of Services do not reach the kernel, or this node does not learn of them any more. */
  areRulesCurrent(): boolean
  /** Records whether this node's ingress proxy was observed to answer. */
  setProxyServing(isServing: boolean): void
  /** Undefined until this run of the agent has observed the proxy. */
  isProxyServing(): boolean | undefined
  /** From now on, new connections from outside should go to other nodes. */
  setShuttingDown(isShuttingDown: boolean): void
  isShuttingDown(): boolean
  /** Calls the listener whenever `isProxyServing` or `isShuttingDown` changes. */
  followProxy(changed: () => void): void
  readonly publications: Publications
}

interface NetworkParts {
  view: ClusterView
  endpoints: SiteEndpoints
  sync: ServiceSync
  rules: ServiceRules
  firewall: HostFirewall
  healthChecks: Pick<HealthChecks, 'isHealthy' | 'isShuttingDown'>
}

export function networkAccess({ view, endpoints, sync, rules, firewall, healthChecks }: NetworkParts): NetworkAccess {
  const led = new Map<string, Frontend[]>()
  const proxyListeners: (() => void)[] = []
  let isProxyServing: boolean | undefined
  return {
    publications: new Publications(),
    service: (key) => view.service(key),
    slices: (key) => endpoints.slices(key),
    surroundings: () => endpoints.surroundings,
    nodes: () => view.nodes(),
    namespace: (name) => view.namespace(name),
    portOwners: () => sync.ownership.owners,
    setPublishedListeners: (listeners) => sync.ownership.setPublishedListeners(listeners),
    followServices: (changed) => sync.follow(changed),
    admit: (owner, allowRules) => firewall.admit(owner, allowRules),
    setRouted: (routed) => rules.setRouted(routed),
    areRulesCurrent: () => healthChecks.isHealthy,
    setProxyServing(isServing) {
      if (isServing === isProxyServing) return
      isProxyServing = isServing
      for (const changed of proxyListeners) changed()
    },
    isProxyServing: () => isProxyServing,
    setShuttingDown(isShuttingDown) {
      healthChecks.isShuttingDown = isShuttingDown
      for (const changed of proxyListeners) changed()
    },
    isShuttingDown: () => healthChecks.isShuttingDown,
    followProxy: (changed) => void proxyListeners.push(changed),
    async leadHere(owner, frontends) {
      if (Bun.deepEquals(frontends, led.get(owner) ?? [])) return
      led.set(owner, frontends)
      const sockets = frontends.flatMap(({ endpoints }) => endpoints)
      firewall.admit(
        owner,
        sockets.map(({ address, port }) => ({ destination: address, protocol: 'tcp', port })),
      )
      rules.set(owner, frontends)
      await rules.apply()
    },
  }
}

/** Of each ready endpoint its node; undefined for one that is on none. */
export const readyNodes = (slices: readonly EndpointSlice[]): (string | undefined)[] =>
  slices
    .flatMap(({ endpoints }) => endpoints ?? [])
    .filter(({ conditions }) => conditions?.ready !== false)
    .map(({ nodeName }) => nodeName)
