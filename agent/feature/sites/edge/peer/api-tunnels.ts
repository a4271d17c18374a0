import { connect } from 'node:net'
import type { KubeletPort } from '../../../../../api/server/monitoring/kubelet-port.ts'
import type { ApiMonitoring } from '../../../../../api/server/monitoring/monitoring.ts'
import type { ApiServer } from '../../../../../api/server/server.ts'
import type { LiveKeyring } from '../../../../../mesh/identity/keys/live-keyring.ts'
import type { Member } from '../../../../../mesh/identity/member.ts'
import type { PeerKey } from '../../../../../mesh/link/links.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import type { Mesh } from '../../../../../mesh/node/index.ts'
import type { Tunnel } from '../../../../../mesh/tunnel/tunnels.ts'
import type { NodeAssignment } from '../../../../cluster/assignment/node-assignment.ts'
import type { OpenCluster } from '../../../../cluster/cluster.ts'
import { type ClusterRanges, nodeRanges } from '../../../../network/address/cluster-ranges.ts'
import { socketSettings, splice } from '../../../../network/splice.ts'
import { purposes } from '../protocol/messages.ts'

export interface PeerSources {
  assignment: NodeAssignment
  ranges: ClusterRanges
  mesh: Mesh
  cluster: OpenCluster
  liveKeyring: LiveKeyring
  apiServers: { main: Pick<ApiServer, 'serveNode'> }
  apiMonitoring: ApiMonitoring
  edgeApiEndpoint: { host: string; port: number }
  log: Logger
}

interface Served {
  member: Member
  tunnels: Set<Tunnel>
  kubeletPort?: KubeletPort
}

/** Further tunnels of an edge node are refused. The edge node passes on fewer connections than this. */
const maxTunnels = 300

/** Serves the API to edge nodes, and to the clients whose connections they pass on. */
export class ApiTunnels {
  readonly #node: PeerSources
  readonly #served = new Map<PeerKey, Served>()

  constructor(node: PeerSources) {
    const { apiServers, edgeApiEndpoint, apiMonitoring, assignment } = node
    this.#node = node
    this.#accept(purposes.nodeApi, (tunnel, { member }) => {
      const [primary, secondary] = nodeRanges(assignment, member.number)
      const { nodeAddress: address, podCidr } = primary!
      apiServers.main.serveNode(tunnel, { name: member.name, address, podCidr, secondaryPodCidr: secondary?.podCidr })
      // The edge node connects again, and may then use its new range.
      tunnel.once(
        'close',
        node.ranges.onChange(() => tunnel.destroy()),
      )
    })
    this.#accept(purposes.apiTls, (tunnel, { member }) => passOn(tunnel, member, edgeApiEndpoint))
    this.#accept(purposes.kubeletTls, (tunnel, served) => {
      const host = '127.0.0.1'
      served.kubeletPort ??= apiMonitoring.openKubeletPort({ host, port: 0, nodeName: served.member.name })
      passOn(tunnel, served.member, { host, port: served.kubeletPort.port })
    })
  }

  /** Closes the tunnels of removed edge nodes. */
  membersChanged(): void {
    for (const key of this.#served.keys()) if (!this.#node.cluster.membership.edge(key)) void this.#close(key)
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#served.keys()].map((key) => this.#close(key)))
  }

  async #close(key: PeerKey): Promise<void> {
    const { tunnels, kubeletPort } = this.#served.get(key)!
    this.#served.delete(key)
    for (const tunnel of tunnels) tunnel.destroy()
    if (kubeletPort) await this.#node.apiMonitoring.closeKubeletPort(kubeletPort)
  }

  #accept(purpose: string, serve: (tunnel: Tunnel, served: Served) => void): void {
    const take = (tunnel: Tunnel, _request: unknown, key: PeerKey) => {
      const member = this.#node.cluster.membership.edge(key)
      if (member === undefined) throw new Error('this edge node was removed from the cluster')
      const served = this.#served.get(key) ?? { member, tunnels: new Set() }
      this.#served.set(key, served)
      if (served.tunnels.size >= maxTunnels) throw new Error(`an edge node may have ${maxTunnels} API connections`)
      served.tunnels.add(tunnel)
      tunnel.once('close', () => served.tunnels.delete(tunnel))
      serve(tunnel, served)
    }
    this.#node.mesh.tunnels.accept(purpose, take, ['edge'])
  }
}

/** Each edge node gets a loopback source address of its own, for the API's limits per address and for the audit log. */
function passOn(tunnel: Tunnel, { number }: Member, target: { host: string; port: number }): void {
  const localAddress = `127.1.${number >> 8}.${number & 0xff}`
  splice(tunnel, connect({ ...target, ...socketSettings, localAddress }))
}
