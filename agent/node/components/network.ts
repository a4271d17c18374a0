import type { SiteSwitch } from '../../../api/client/site-switch.ts'
import type { NodeMesh } from '../../../mesh/node/index.ts'
import { multicastPort } from '../../../mesh/swarm/lan/multicast.ts'
import { memberRanges } from '../../cluster/assignment/member-ranges.ts'
import type { ClusterView } from '../../cluster/cluster.ts'
import { type ComponentSources, networkOptions } from '../../cluster/component-options.ts'
import type { NodePodStreams } from '../../cluster/pod-stream/node-pod-streams.ts'
import type { Started } from '../../framework/feature.ts'
import { counter, gauge } from '../../framework/metrics.ts'
import { networkAdmin } from '../../network/admin.ts'
import type { NetworkLinks } from '../../network/inter-node/network-links.ts'
import type { Network } from '../../network/network.ts'
import { startNetwork } from '../../network/network.ts'
import type { NetworkAccess } from '../../network/network-access.ts'
import type { OverlayAddress } from '../../network/overlay-address.ts'
import type { AgentPorts } from '../../network/ownership/agent-ports.ts'
import { activatePodGateways } from '../../network/pod-network/pod-gateways.ts'
import { PathProbes } from '../../network/probe/path-probes.ts'
import { avoidedNodeMetrics, avoidedNodesOf } from '../metrics/avoided-nodes.ts'
import { networkMetrics, tunnelMetrics } from '../metrics/network.ts'

declare module '../../framework/status.ts' {
  interface NodeStatus {
    /** The ranges from which new pods on this node get their addresses, the primary family first. */
    podCidrs?: string[]
  }
}

interface Needs extends ComponentSources {
  mesh: NodeMesh
  cluster: ClusterView
  routingSwitch: SiteSwitch
  networkLinks: NetworkLinks
  podStreams: NodePodStreams
  overlayAddress: OverlayAddress
  ownPorts: AgentPorts
}

type Gives = Pick<Network, 'podStatus' | 'policiesStand' | 'nftables'> & {
  networkAccess: NetworkAccess
  sitePods: Network['endpoints']
  secondaryFamily: Network['secondary']
  tunnelPort(): number | undefined
}

/** Starts the pod network, the Service proxy and DNS, and routes the API's ClusterIP to the local API server. */
export async function start(node: Needs): Promise<Started<Gives>> {
  const { assignment, mesh, routingSwitch, networkLinks } = node
  const { membership, store } = node.cluster
  await node.overlayAddress.assign()
  const network = await startNetwork({
    ...networkOptions({ ...node, clock: mesh.clock }),
    client: routingSwitch.client(`system:node:${assignment.nodeName}`),
    links: networkLinks,
    members: {
      ranges: () => memberRanges(assignment, membership.nodes),
      onChange: (changed) => membership.onChange(changed),
    },
    isStoreStopped: () => store?.failure !== undefined,
    ports: node.ownPorts,
    inputRules: mesh.lanDiscovery.groups.map((destination) => ({ destination, protocol: 'udp', port: multicastPort })),
  })
  mesh.lanDiscovery.ask()
  const probes = new PathProbes({
    ...networkOptions(node),
    ports: node.ownPorts,
    access: network.probeAccess(),
    secondary: () => network.secondary.active,
  })
  probes.start()
  const networkAccess = network.access()
  node.podStreams.isUnreachable = (name) => networkAccess.surroundings().avoided.has(name)
  const podCidrs = () => node.ranges.all('podCidr').slice(0, network.secondary.active ? 2 : 1)
  return {
    gives: {
      nftables: network.nftables,
      tunnelPort: () => network.tunnelPort,
      networkAccess,
      secondaryFamily: network.secondary,
      podStatus: network.podStatus,
      sitePods: network.endpoints,
      // The worker calls this between the creation of a pod's sandbox and that of its containers.
      policiesStand(pod) {
        activatePodGateways(podCidrs(), node.log)
        return network.policiesStand(pod)
      },
    },
    stop() {
      probes.stop()
      return network.stop()
    },
    warnings: () => [...network.warnings, ...probes.warnings()],
    status: () => ({ avoidedNodes: avoidedNodesOf(networkAccess.surroundings()), podCidrs: podCidrs() }),
    hasHealthChecks: true,
    admin: networkAdmin(network, probes),
    metrics: () => [
      ...networkMetrics(network.counters(), network.transports()),
      ...avoidedNodeMetrics(networkAccess.surroundings()),
      ...tunnelMetrics(network.tunnelTraffic),
      ...Object.entries(network.refusedClaims).map(([kind, count]) =>
        gauge('skein_port_claims_refused', 'Services and pods that are refused a port or address.', count, { kind }),
      ),
      ...node.ranges.families.map(({ family, podCidr }) =>
        gauge(
          'skein_network_family_up',
          'Whether new pods on this node get an address of this family of the cluster.',
          Number(podCidrs().includes(podCidr)),
          { family },
        ),
      ),
      counter(
        'skein_network_repairs_total',
        'Settings and routes of the host that were restored after another program changed them.',
        probes.repairs,
      ),
    ],
  }
}
