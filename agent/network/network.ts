import type { Namespace, Node, Pod } from '../../api/schema/generated/types/core-v1.ts'
import { setAlignedInterval } from '../../mesh/clock/aligned-interval.ts'
import type { Warning } from '../framework/warning.ts'
import type { Family } from './address/address.ts'
import type { NodeRanges } from './address/cluster-ranges.ts'
import type { NodeFacts } from './address/frontend.ts'
import { nodeFacts } from './address/node-facts.ts'
import { BuiltInServices } from './built-in-services.ts'
import { ClusterView } from './cluster-state/cluster-view.ts'
import type { PodStatusListener } from './cluster-state/local-pods.ts'
import { SiteEndpoints, type SitePods } from './cluster-state/site-endpoints.ts'
import { ClusterDns } from './dns/cluster-dns.ts'
import { HostFirewall } from './host-firewall/host-firewall.ts'
import { forwardRules, podNetworkOptions, prepareNetwork, removeNetwork, rulesOptions } from './host-setup.ts'
import { DelayWatch } from './inter-node/delay-watch.ts'
import { withMemberRanges } from './inter-node/member-ranges.ts'
import { PeerNetwork } from './inter-node/peer-network.ts'
import type { TransportMetrics } from './inter-node/transport-meter.ts'
import { type NetworkAccess, networkAccess } from './network-access.ts'
import type { NetworkOptions } from './network-options.ts'
import type { Nftables } from './nftables/nftables.ts'
import type { AgentPorts } from './ownership/agent-ports.ts'
import type { RefusedClaims } from './ownership/node-ownership.ts'
import { skipFormerAddresses } from './pod-network/address-cursor.ts'
import { AddressGarbageCollector } from './pod-network/address-gc.ts'
import { raiseConntrackLimits } from './pod-network/connection-tracking.ts'
import { enableForwarding, isRouter } from './pod-network/forwarding.ts'
import { enableLoopbackRouting } from './pod-network/loopback.ts'
import { podAddressesDirectory, withRouteNetlink } from './pod-network/pod-network.ts'
import { SecondaryFamily, type SecondaryState } from './pod-network/secondary-family.ts'
import { DualStackPolicies } from './policy/dual-stack-policies.ts'
import { policyTableName } from './policy/script.ts'
import { type ProbeAccess, probeAccess } from './probe/probe-access.ts'
import { ConnectionResets } from './reset/connection-resets.ts'
import { type CleartextSenders, vxlanPort } from './services/guard.ts'
import { HealthChecks } from './services/health-checks.ts'
import { ServiceRules, type ServiceRulesCounters } from './services/service-rules.ts'
import { ServiceSync } from './services/service-sync.ts'
import { trafficTableName } from './traffic-tables.ts'
import type { TunnelTraffic } from './tunnel/wire-bytes.ts'

export type NetworkCounters = {
  services: ServiceRulesCounters
  policies: DualStackPolicies['counters']
} & ClusterDns['counters']

/** A node's network, up. */
export interface Network {
  counters(): NetworkCounters
  readonly refusedClaims: RefusedClaims
  readonly secondary: SecondaryState
  access(): NetworkAccess
  probeAccess(): ProbeAccess
  /** Transactions that are run here do not count as changes by another program. */
  readonly nftables: Nftables
  /** How packets get to each other node, in words, by its name. */
  transports(): Map<string, TransportMetrics>
  /** Probes the paths to all nodes, including idle ones, so that `transports` has current figures. Takes at most 3 s. */
  measure(): Promise<void>
  readonly tunnelTraffic: TunnelTraffic
  /** The UDP port of this node's tunnel, once there are peers. */
  readonly tunnelPort: number | undefined
  /** Where API and DNS are expected at the node's address. */
  readonly ports: AgentPorts
  /** For the worker: what it knows of this node's pods, whether or not the cluster can be told. */
  readonly podStatus: PodStatusListener
  readonly endpoints: SitePods
  /** Of policies, DNS, the host's firewall and Services. */
  readonly warnings: Warning[]
  /** For the worker: resolves once a pod, whose address it has told, is held to the network policies. */
  readonly policiesStand: (pod: Pod) => Promise<void>
  /** Ends the agent's part; addresses, routes and rules stay, so that pods go on serving. DNS ends with it. */
  stop(): Promise<void>
  /** Ends, and leaves nothing behind on the host. */
  remove(): Promise<void>
}

const peersDelayMs = 1000
/** How soon a change of the host's sysctl files takes effect on the transit rules. */
const transitCheckMs = 30_000

/** Resolves once pods can be made, services work and names resolve. Rejects with one clear line, and leaves nothing half. */
export async function startNetwork(options: NetworkOptions): Promise<Network> {
  const ports = options.ports ?? (await prepareNetwork(options))
  const network = new NodeNetwork({ ...options, ports })
  try {
    await network.start()
    return network
  } catch (error) {
    await network.stop()
    throw error
  }
}

type PreparedOptions = NetworkOptions & { ports: AgentPorts }

class NodeNetwork implements Network {
  readonly podStatus: PodStatusListener = (pod, status) => {
    this.#policies?.podChanged(pod, status)
    this.#dns.podChanged(pod, status)
    if (this.endpoints.podChanged(pod, status))
      this.#sync.podChanged(`${pod.metadata!.namespace}/${pod.metadata!.name}`)
  }
  readonly policiesStand = async (pod: Pod): Promise<void> => this.#policies?.stand(pod)
  readonly secondary: SecondaryFamily
  readonly #options: PreparedOptions
  readonly #facts: NodeFacts
  readonly #dns: ClusterDns
  readonly #ownServices: BuiltInServices
  readonly endpoints: SiteEndpoints
  readonly #healthChecks: HealthChecks
  readonly #sync: ServiceSync
  readonly #peers: PeerNetwork
  readonly #delays: DelayWatch
  readonly #resets: ConnectionResets
  #view: ClusterView | undefined
  #rules: ServiceRules | undefined
  #policies: DualStackPolicies | undefined
  #firewall: HostFirewall | undefined
  #cleaning: AddressGarbageCollector | undefined
  #senders: CleartextSenders | undefined
  #peersTimer: ReturnType<typeof setTimeout> | undefined
  #routedNodes: Node[] = []
  #unfollowMembers: (() => void) | undefined
  #stopTransitChecks: (() => void) | undefined
  #firewallChanges = 0
  #isSynced = false

  constructor(options: PreparedOptions) {
    this.#options = options
    const { nodeName, nodeAddress, clusterCidr, serviceCidr, dnsAddress, apiServiceAddress, clock, log } = options
    this.#facts = nodeFacts(options)
    const { clusterDomain, resolvConf, client } = options
    const names = { dnsAddress, clusterDomain, clusterCidr, serviceCidr, resolvConf }
    this.#dns = new ClusterDns({ ...names, clock, log: log.child('dns') })
    this.#healthChecks = new HealthChecks({
      clock,
      log: log.child('health'),
      waitingSinceMs: () => this.#rules?.waitingSinceMs,
      isStoreStopped: options.isStoreStopped,
      node: () => this.#node,
    })
    this.endpoints = new SiteEndpoints(options.links?.podReports, (key) => this.#sync.serviceChanged(key))
    const targets = { names: this.#dns, endpoints: this.endpoints, healthChecks: this.#healthChecks }
    this.#sync = new ServiceSync({ facts: this.#facts, ...targets, node: options })
    const holdsEndpoints = (name: string) => this.#view?.holdsEndpoints(name) ?? false
    const services = { apiServiceAddress, dnsAddress, dns: this.#dns, ports: options.ports }
    this.#ownServices = new BuiltInServices({ client, nodeName, nodeAddress, ...services, log })
    const changed = () => this.#transportsChanged()
    const { ranges } = options
    const secondaryAddress = () => ranges?.families[1]?.nodeAddress
    this.#peers = new PeerNetwork({ ...options, secondaryAddress, holdsEndpoints, changed })
    this.#delays = new DelayWatch(this.#peers, options, (seen) => this.endpoints.setSurroundings(seen))
    this.#resets = new ConnectionResets(options, this.#peers, this.endpoints.ownPods)
    const connect = async (added: NodeRanges) => {
      await this.#addFamily(added)
      this.#enableForwarding(added.family)
      await this.#firewall!.setForward(forwardRules(options))
      this.#setPeers()
    }
    this.secondary = new SecondaryFamily({ ranges, host: podNetworkOptions(options), connect })
  }

  async start(): Promise<void> {
    const { client, nodeName, stateDirectory, log } = this.#options
    const policyTable = policyTableName(this.#options.instance)
    const othersChanged = (tables: readonly string[]) => {
      this.#firewallChanges++
      this.#firewall?.changed()
      if (tables.includes(policyTable)) this.#policies?.repair()
    }
    const told = { othersChanged, otherTables: [policyTable, trafficTableName(this.#options.instance)] }
    this.#rules = await ServiceRules.open({ facts: this.#facts, ...told, ...rulesOptions(this.#options) })
    this.#reviewTransit()
    await this.#openPolicies(this.#rules.nftables)
    for (const ranges of this.#options.ranges?.families.slice(1) ?? []) await this.#addFamily(ranges)
    const handlers = {
      serviceChanged: (key: string) => {
        this.#sync.serviceChanged(key)
        this.#peers.endpointsChanged()
        this.endpoints.reportSoon()
      },
      podChanged: (key: string) => this.#sync.podChanged(key),
      nodeChanged: (previous: Node | undefined, node: Node | undefined) => {
        this.#resets.nodeChanged(previous, node)
        this.#nodesChanged()
      },
      namespaceChanged: (namespace: Namespace) => this.#dns.setNamespace(namespace),
      namespaceRemoved: (name: string) => this.#dns.removeNamespace(name),
      grantsChanged: () => this.#sync.ownership.changed(),
    }
    this.#view = new ClusterView(client, nodeName, handlers, log)
    await Promise.all([this.#view.synced(), this.#dns.followZones(client, nodeName), this.#sync.ownership.synced()])
    this.#isSynced = true
    this.endpoints.start(this.#view)
    this.#unfollowMembers = this.#options.members?.onChange(() => {
      this.#resets.membersChanged()
      this.#nodesChanged()
    })
    this.#setPeers()
    this.#sync.setZone(this.#zone)
    this.#sync.start(this.#view, this.#rules)
    await this.#ownServices.open(this.#rules)
    this.#transportsChanged()
    await this.#sync.flush()
    this.#enableForwarding(this.#facts.family)
    this.#stopTransitChecks = setAlignedInterval(() => {
      if (this.#reviewTransit()) this.#sync.apply()
    }, transitCheckMs)
    this.#healthChecks.start()
    this.#resets.start(this.#view, this.#rules.nftables)
    this.#skipFormerAddresses(this.#view)
    this.#cleaning = new AddressGarbageCollector(podAddressesDirectory(stateDirectory), log)
    // Not before the rules, which keep others from what listens at 127.0.0.1. Only the IPv4 table has them.
    const ofLoopback = this.#facts.family === 'IPv4' ? enableLoopbackRouting(stateDirectory) : []
    const refusals = [...ofLoopback, ...raiseConntrackLimits()]
    for (const refusal of refusals) log.warn(refusal)
    this.#ownServices.tell(this.#view.nodes())
    await this.#openFirewall(this.#rules.nftables)
    await this.secondary.start()
  }

  /** Returns whether the rules must be applied. */
  #reviewTransit(): boolean {
    const { ranges, stateDirectory } = this.#options
    return (ranges?.families ?? [this.#facts])
      .map(({ family }) => this.#rules!.setRefusesTransit(family, !isRouter(family, stateDirectory)))
      .includes(true)
  }

  /** Only once the family's rules are in force. */
  #enableForwarding(family: Family): void {
    withRouteNetlink((netlink) => enableForwarding(family, netlink, this.#options.stateDirectory))
  }

  #skipFormerAddresses(view: ClusterView): void {
    const { nodeName, stateDirectory, podCidr, ranges, log } = this.#options
    const podCidrs = ranges?.families.map((family) => family.podCidr) ?? [podCidr]
    const published = [...view.servicesOn(nodeName)]
      .flatMap((key) => view.slices(key))
      .flatMap(({ endpoints }) => endpoints ?? [])
      .flatMap(({ addresses }) => addresses)
    try {
      skipFormerAddresses(podAddressesDirectory(stateDirectory), podCidrs, published)
    } catch (error) {
      log.warn('new pods may get the addresses of former pods', { error: (error as Error).message })
    }
  }

  /** Before the worker starts a pod. */
  async #openPolicies(nftables: Nftables): Promise<void> {
    const { client, nodeName, instance, log } = this.#options
    const cluster = { client, nodeName, ownServices: this.#facts.ownServiceAddresses }
    this.#policies = new DualStackPolicies({
      ...cluster,
      nftables,
      instance,
      isDisabled: this.#options.ignoresPolicies,
      log: log.child('policies'),
    })
    await this.#policies.addFamily(this.#facts.family)
  }

  /** Resolves once the family's policy rules are in force, and its Service rules too if the network has started. Idempotent. */
  async #addFamily(ranges: NodeRanges): Promise<void> {
    await this.#policies!.addFamily(ranges.family)
    this.#dns.addRanges([ranges.clusterCidr, ranges.serviceCidr])
    this.#sync.addFamily(nodeFacts({ ...this.#options, ...ranges }), this.#rules!)
    this.#reviewTransit()
    await this.#sync.flush()
  }

  /** Pods get to other nodes and to the outside, and from there; and like the other nodes to API and DNS of this one. */
  async #openFirewall(nftables: Nftables): Promise<void> {
    const { instance, log, inputRules = [] } = this.#options
    // Of VXLAN our own rules have let in what members send, and nothing else.
    const overlay = { protocol: 'udp', port: vxlanPort } as const
    const input = [...this.#ownServices.allowRulesFrom(this.#facts.clusterCidrs), overlay, ...inputRules]
    const forward = forwardRules(this.#options)
    this.#firewall = new HostFirewall({ nftables, instance, forward, input, log: log.child('firewall') })
    await this.#firewall.start()
  }

  access(): NetworkAccess {
    const opened = { view: this.#view!, rules: this.#rules!, firewall: this.#firewall! }
    return networkAccess({ ...opened, endpoints: this.endpoints, sync: this.#sync, healthChecks: this.#healthChecks })
  }

  probeAccess(): ProbeAccess {
    const seen = {
      paths: () => this.#peers.watched,
      ownNode: () => this.#node,
      firewallChanges: () => this.#firewallChanges,
    }
    return probeAccess({ options: this.#options, rules: this.#rules!, dns: this.#dns, ...seen })
  }

  get nftables(): Nftables {
    return this.#rules!.nftables
  }

  get ports(): AgentPorts {
    return this.#options.ports
  }

  counters(): NetworkCounters {
    return { services: this.#rules!.counters, policies: this.#policies!.counters, ...this.#dns.counters }
  }

  get refusedClaims(): RefusedClaims {
    return this.#sync.ownership.refusedClaims
  }

  get warnings(): Warning[] {
    return [
      ...(this.#policies?.warnings ?? []),
      ...this.secondary.warnings,
      ...this.#dns.warnings,
      ...(this.#firewall?.warnings ?? []),
      ...this.#sync.warnings,
    ]
  }

  async stop(): Promise<void> {
    await this.secondary.stop()
    this.#stopTransitChecks?.()
    this.#isSynced = false
    this.#unfollowMembers?.()
    this.#sync.stop()
    this.endpoints.stop()
    this.#view?.stop()
    this.#healthChecks.stop()
    this.#cleaning?.stop()
    clearTimeout(this.#peersTimer)
    this.#delays.stop()
    this.#resets.stop()
    await this.#dns.stop()
    await this.#peers.stop()
    await this.#firewall?.stop()
    await this.#policies?.stop()
    await this.#rules?.stop()
  }

  async remove(): Promise<void> {
    await this.stop()
    await removeNetwork(this.#options)
  }

  transports(): Map<string, TransportMetrics> {
    return this.#peers.transports()
  }

  measure(): Promise<void> {
    return this.#peers.measure()
  }

  get tunnelTraffic(): TunnelTraffic {
    return this.#peers.tunnelTraffic
  }

  get tunnelPort(): number | undefined {
    return this.#peers.tunnelPort
  }

  /** Nodes change every few seconds (their status): at most one look at them a second. */
  #nodesChanged(): void {
    if (this.#peersTimer !== undefined || !this.#isSynced) return
    this.#peersTimer = setTimeout(() => {
      this.#peersTimer = undefined
      const nodes = this.#view?.nodes() ?? []
      this.#setPeers()
      this.#transportsChanged()
      this.#ownServices.tell(nodes)
      this.#sync.setZone(this.#zone)
      this.#sync.ownership.nodesChanged()
    }, peersDelayMs)
  }

  #setPeers(): void {
    this.#routedNodes = withMemberRanges(this.#view!.nodes(), this.#options.members?.ranges() ?? new Map())
    this.#delays.setNodes(this.#routedNodes)
    this.#peers.setNodes(this.#routedNodes)
    this.#dns.setNodes(this.#routedNodes)
  }

  get #node(): Node | undefined {
    return this.#view?.nodes().find(({ metadata }) => metadata?.name === this.#options.nodeName)
  }

  get #zone(): string | undefined {
    return this.#node?.metadata?.labels?.['topology.kubernetes.io/zone']
  }

  #transportsChanged(): void {
    if (!this.#isSynced) return
    this.#delays.update()
    this.#resets.peersChanged()
    const areOthers = this.#ownServices.setOthers(this.#routedNodes, this.#peers.transports())
    if (this.#setSenders() || areOthers) this.#sync.apply()
  }

  /** True when others may send to pods in the clear than before. */
  #setSenders(): boolean {
    const { senders } = this.#peers
    if (senders === this.#senders) return false
    this.#senders = senders
    this.#rules?.setSenders(senders)
    return true
  }
}
