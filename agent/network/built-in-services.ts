import type { Client } from '../../api/client/client.ts'
import { nodes } from '../../api/schema/generated/resources.ts'
import type { Node } from '../../api/schema/generated/types/core-v1.ts'
import type { Logger } from '../../mesh/logger/logger.ts'
import { formatAddress } from './address/address.ts'
import type { ClusterDns } from './dns/cluster-dns.ts'
import type { AllowRule } from './host-firewall/chain.ts'
import { isByKernel, peerOf } from './inter-node/peer.ts'
import type { TransportMetrics } from './inter-node/transport-meter.ts'
import { type AgentPorts, agentPortsOf, kubeletPort, portAnnotations } from './ownership/agent-ports.ts'
import { dnsFrontends, type FallbackDns } from './services/dns-fallback.ts'
import type { ServiceRules } from './services/service-rules.ts'

export interface BuiltInServicesOptions {
  client: Client
  nodeName: string
  nodeAddress: string
  apiServiceAddress: string
  dnsAddress: string
  dns: ClusterDns
  ports: AgentPorts
  log: Logger
}

const apiPort = 443

/** The API and DNS Services, which each node serves itself: their listeners and the rules for their cluster IPs. */
export class BuiltInServices {
  readonly #options: BuiltInServicesOptions
  #rules: ServiceRules | undefined
  #canSeeListeners = false
  #dnsFrontends = ''
  #isTelling = false

  constructor(options: BuiltInServicesOptions) {
    this.#options = options
  }

  /** Starts the DNS server and adds the Service rules. They take effect when the rules are next applied. */
  async open(rules: ServiceRules): Promise<void> {
    const { nodeAddress, apiServiceAddress, dns, ports, log } = this.#options
    this.#canSeeListeners = await rules.canSeeListeners()
    this.#rules = rules
    if (!this.#canSeeListeners) log.info('this kernel has no nft_socket: DNS cannot fail over to another node')
    await dns.listen(nodeAddress, ports.dns)
    const endpoints = [{ address: nodeAddress, port: ports.api, isLocal: false }]
    rules.set('api', [{ address: apiServiceAddress, protocol: 'tcp', port: apiPort, endpoints, scope: 'cluster' }])
    if (ports.kubelet === undefined) return
    const pages = [{ address: nodeAddress, port: ports.kubelet, isLocal: false }]
    rules.set('kubelet', [
      { address: nodeAddress, protocol: 'tcp', port: kubeletPort, endpoints: pages, scope: 'cluster' },
    ])
  }

  /** The host firewall rules that let these networks reach the listeners. */
  allowRulesFrom(networks: readonly string[]): AllowRule[] {
    const { api, dns, kubelet } = this.#options.ports
    const sockets = [
      { protocol: 'tcp', port: api },
      { protocol: 'tcp', port: dns },
      { protocol: 'udp', port: dns },
      ...(kubelet === undefined ? [] : [{ protocol: 'tcp', port: kubelet } as const]),
    ] as const
    const destination = this.#options.nodeAddress
    return networks.flatMap((source) => sockets.map((socket) => ({ source, destination, ...socket })))
  }

  /** Updates the fallback DNS servers. Returns true if the DNS frontends changed. */
  setOthers(all: readonly Node[], transports: ReadonlyMap<string, TransportMetrics>): boolean {
    if (this.#rules === undefined) return false
    const { nodeName, dnsAddress: serviceAddress, nodeAddress: address } = this.#options
    const others = all.flatMap((node): FallbackDns[] => {
      const peer = node.metadata?.name === nodeName ? undefined : peerOf(node)
      const port = agentPortsOf(node)?.dns
      if (peer === undefined || port === undefined) return []
      const isReady = !node.status?.conditions?.some(({ type, status }) => type === 'Ready' && status !== 'True')
      const transport = transports.get(peer.name)
      // An idle peer's route leads to the TUN device, which goes away with the agent.
      const isReachedByKernel = isByKernel(transport) && !transport?.isIdle && transport?.isWorking !== false
      return [{ address: formatAddress(peer.nodeAddress), port, isReady, isReachedByKernel }]
    })
    const own = { address, port: this.#options.ports.dns }
    const frontends = dnsFrontends({ serviceAddress, own, canSeeListeners: this.#canSeeListeners }, others)
    const text = JSON.stringify(frontends)
    if (text === this.#dnsFrontends) return false
    this.#dnsFrontends = text
    this.#rules.set('dns', frontends)
    return true
  }

  /** Publishes the ports as annotations on this node's Node object, and again if the worker recreates that object. */
  tell(all: readonly Node[]): void {
    const { client, nodeName, ports, log } = this.#options
    const node = all.find(({ metadata }) => metadata?.name === nodeName)
    const { api, dns } = ports
    if (node === undefined || Bun.deepEquals(agentPortsOf(node), { api, dns }) || this.#isTelling) return
    this.#isTelling = true
    client
      .resource(nodes)
      .patch(nodeName, { metadata: { annotations: portAnnotations(ports) } }, { type: 'merge' })
      .catch((error) => log.debug('failed to report the ports to other nodes', { error: String(error) }))
      .finally(() => {
        this.#isTelling = false
      })
  }
}
