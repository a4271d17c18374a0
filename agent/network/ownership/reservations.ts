/** What belongs to the hosts, the nodes, the proxy and the cluster, and so needs an administrator's grant. Pure. */

import { isEdgeNode } from '../../../api/object/edge-node.ts'
import { siteOf } from '../../../api/object/site.ts'
import type { Namespace, Node } from '../../../api/schema/generated/types/core-v1.ts'
import {
  allowedAddressesAnnotation,
  allowedPortsAnnotation,
  grantsOf,
  type PortGrants,
} from '../../../api/schema/service/port-grants.ts'
import { addressOf, type Cidr, contains, parseCidr } from '../address/address.ts'
import type { ApiAddress } from './api-address.ts'
import { type Claim, everyAddressOf, nodesClass, type PortAddress, statusAddresses } from './claims.ts'
import { type ProxyState, proxyStateOf } from './ingress-state.ts'
import { isAddress, type NodeReport, reportOf } from './node-report.ts'
import { isSshListener, sshPort } from './ssh-port.ts'

export interface ReservationSources {
  nodes: readonly Node[]
  namespace(name: string): Namespace | undefined
  /** The CIDRs of all ServiceCIDR objects. */
  serviceRanges: readonly string[]
  apiAddresses: readonly ApiAddress[]
  /** On a node: its report as it is now, which the Node object may not have yet. */
  own?: { name: string; report: NodeReport }
}

export interface Host {
  name: string
  node: Node
  report: NodeReport
  proxy: ProxyState
  /** Every address that the node is known to have. */
  addresses: string[]
}

/** The default ports of the mesh and of a rendezvous. Nodes dial them at addresses that no Node object lists. */
const meshPorts = [6444, 49737]
const webPorts = [80, 443]
/** Loopback is left out: a hostPort may name it, and validation refuses it as an external IP. */
const notForClients = ['0.0.0.0/8', '169.254.0.0/16', '224.0.0.0/3', '::/8', 'fe80::/10', 'ff00::/8']

export class Reservations {
  readonly hosts: Host[]
  readonly #sources: ReservationSources
  /** Servers of different sites may have the same private address. */
  readonly #hostsAt = new Map<string, Host[]>()
  readonly #hostsIn = new Map<string, Host[]>()
  readonly #ranges: Cidr[]
  readonly #areInRange = new Map<string, boolean>()
  readonly #grants = new Map<string, PortGrants>()
  readonly #hostPorts = new Set<number>()

  constructor(sources: ReservationSources) {
    this.#sources = sources
    const { own } = sources
    const isUnregistered = own && !sources.nodes.some(({ metadata }) => metadata?.name === own.name)
    const all: readonly Node[] = isUnregistered ? [...sources.nodes, { metadata: { name: own.name } }] : sources.nodes
    // An edge node could report another node's address, or all ports, and so block or attract any Service's traffic.
    const trusted = all.filter((node) => !isEdgeNode(node) || node.metadata!.name === own?.name)
    this.hosts = trusted.map((node) => hostOf(node, own))
    for (const host of this.hosts) {
      for (const address of [...host.addresses, everyAddressOf(host.name)])
        this.#hostsAt.set(address, [...this.hostsAt(address), host])
      const { ownPorts, keptPorts, listeners } = host.report
      const inUse = [...listeners, ...host.proxy.taken].map(({ port }) => port)
      for (const port of [...ownPorts, ...keptPorts, ...host.proxy.ports, ...inUse]) this.#hostPorts.add(port)
    }
    const ofNodes = this.hosts.flatMap(({ node, report }) => [...(node.spec?.podCIDRs ?? []), ...report.ranges])
    this.#ranges = [...new Set([...notForClients, ...sources.serviceRanges, ...ofNodes])].flatMap(cidrOrNone)
  }

  /** All hosts, or those of one site. Edge nodes count in their own site. */
  hostsIn(site: string | undefined): Host[] {
    if (site === undefined) return this.hosts
    const { nodes, own } = this.#sources
    return this.#hostsIn.getOrInsertComputed(site, () =>
      nodes.flatMap((node) => (siteOf(node) === site ? hostOf(node, own) : [])),
    )
  }

  hostsAt(address: string, site?: string): Host[] {
    if (site !== undefined) return this.hostsIn(site).filter(({ addresses }) => addresses.includes(address))
    return this.#hostsAt.get(address) ?? []
  }

  /** False where no host has any use for the port. It spares a look at each node for each NodePort. */
  mayBeReserved(port: number): boolean {
    return this.#hostPorts.has(port)
  }

  /**
   * Why the claim may not have the place, whoever else wants it; undefined when it may.
   * `holder`: another namespace's Service to which a load balancer assigned the address.
   */
  obstacle(claim: Claim, place: PortAddress, holder: string | undefined): string | undefined {
    const { address, protocol, port } = place
    // A tenant chooses an external IP, and must not intercept what its site sends to the nodes of another.
    const hosts = this.hostsAt(address, claim.kind === 'nodes' || claim.kind === 'assigned' ? claim.site : undefined)
    const grant = (annotation: string, value: string) =>
      `or have an administrator add ${value} to the annotation ${annotation} of the namespace ${claim.namespace}`
    const ofAddress = hosts.length > 0 ? undefined : this.#addressUse(claim, place, holder)
    if (ofAddress && !this.#isAddressGranted(claim, address))
      return `${address} is ${ofAddress}: choose another address, ${grant(allowedAddressesAnnotation, address)}`
    const ofSsh =
      protocol === sshPort.protocol && port === sshPort.port && hosts.find((host) => servesSsh(host, address))
    if (ofSsh)
      return `TCP port 22 of the node ${ofSsh.name} is in use by a program of the host: choose another port or a pool address, or move sshd to another port`
    if (this.isPortGranted(claim, place)) return undefined
    const remedy = `choose another port, ${grant(allowedPortsAnnotation, `${protocol}/${port}`)}`
    if (hosts.length === 0 && claim.kind === 'externalIP' && meshPorts.includes(port))
      return `${protocol} port ${port} is used by the mesh between the nodes: ${remedy}`
    for (const host of hosts) {
      const use = this.#portUse(claim, place, host)
      if (use) return `${protocol} port ${port} of the node ${host.name} ${use}: ${remedy}`
    }
    return undefined
  }

  isPortGranted({ namespace }: Claim, { protocol, port }: PortAddress): boolean {
    return this.#grantsOf(namespace).ports.some(
      (one) => (one.protocol ?? protocol) === protocol && one.first <= port && port <= one.last,
    )
  }

  #isAddressGranted({ namespace }: Claim, address: string): boolean {
    return this.#grantsOf(namespace).networks.some((network) => contains(parseCidr(network), addressOf(address)))
  }

  #grantsOf(namespace: string): PortGrants {
    if (!this.#grants.has(namespace)) this.#grants.set(namespace, grantsOf(this.#sources.namespace(namespace)))
    return this.#grants.get(namespace)!
  }

  #addressUse({ kind, author }: Claim, { address, protocol, port }: PortAddress, holder?: string): string | undefined {
    if (!isAddress(address)) return undefined
    const isInRange = () => this.#ranges.some((range) => contains(range, addressOf(address)))
    if (this.#areInRange.getOrInsertComputed(address, isInRange)) return "in one of the cluster's own ranges"
    // Administrators have long put their own Services on free ports of these addresses.
    const api = this.#sources.apiAddresses.filter(({ host }) => host === address)
    if (api.some((one) => author === 'user' || (protocol === 'TCP' && one.port === port))) return "the API's address"
    return holder && kind !== 'assigned' && author === 'user' ? `the load balancer address of ${holder}` : undefined
  }

  #portUse(
    claim: Claim,
    { address, protocol, port }: PortAddress,
    { report, proxy, addresses }: Host,
  ): string | undefined {
    const isTcp = protocol === 'TCP'
    if (report.ownPorts.includes(port)) return 'is used by Skein itself'
    // What an earlier release served goes on working until something really listens there.
    if (isTcp && claim.author !== 'unknown' && report.keptPorts.includes(port)) return 'is reserved for SSH or the API'
    const ofProxy = 'serves Ingresses and Gateways (a pool, from skein pool add, gives Services addresses of their own)'
    // The proxy's socket is among the listeners.
    if (isTcp && proxy.ports.includes(port)) return this.#comesBeforeProxy(claim, address, port) ? undefined : ofProxy
    if (isTcp && claim.author === 'user' && webPorts.includes(port) && proxy.taken.some((one) => one.port === port))
      return ofProxy
    // A health check is a socket itself, and fails to bind where another program listens.
    if (claim.kind === 'healthCheck') return undefined
    // A DNS server with hostPort 53 is common on hosts whose resolver listens at 127.0.0.53.
    const sparesLoopback = claim.kind === 'hostPort' && !report.keptPorts.includes(port)
    const isThere = (at: string | undefined) =>
      at === undefined || (isAddress(address) ? at === address : !sparesLoopback || addresses.includes(at))
    const isListening = report.listeners.some(
      (one) =>
        one.port === port && one.protocol === protocol && one.namespace !== claim.namespace && isThere(one.address),
    )
    return isListening ? 'is in use by a program of the host' : undefined
  }

  /** An administrator's own ingress controller keeps its ports, also on a node where the proxy was quicker. */
  #comesBeforeProxy({ kind, author, owner, service }: Claim, address: string, port: number): boolean {
    // Pod Security decides which namespaces may use hostPorts at all.
    if (kind === 'hostPort') return true
    if (author === 'user' || service === undefined) return false
    if (kind === 'nodes' && service.spec?.loadBalancerClass === nodesClass) return true
    if (author === 'unknown' && (kind === 'externalIP' || statusAddresses(service).includes(address))) return true
    return this.hosts.some(({ proxy }) => proxy.taken.some((one) => one.port === port && one.by === owner))
  }
}

function servesSsh({ report }: Host, address: string): boolean {
  const isThere = (at: string | undefined): boolean => at === undefined || at === address || !isAddress(address)
  return report.keepsSshPort === true && report.listeners.some((one) => isSshListener(one) && isThere(one.address))
}

function hostOf(node: Node, own: ReservationSources['own']): Host {
  const name = node.metadata!.name!
  const report = name === own?.name ? own.report : reportOf(node)
  const inStatus = (node.status?.addresses ?? []).map(({ address }) => address)
  const addresses = [...new Set([...inStatus, ...report.addresses, ...report.unlisted])].filter(isAddress)
  return { name, node, report, proxy: proxyStateOf(node), addresses }
}

function cidrOrNone(text: string): Cidr[] {
  try {
    return [parseCidr(text)]
  } catch {
    // An annotation that somebody has overwritten. The other nodes report the same ranges.
    return []
  }
}
