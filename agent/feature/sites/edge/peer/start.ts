import type { LocalApi } from '../../../../../api/local/local-api.ts'
import type { Mesh } from '../../../../../mesh/node/index.ts'
import { handle } from '../../../../framework/admin-rpc.ts'
import type { Started } from '../../../../framework/feature.ts'
import { gauge } from '../../../../framework/metrics.ts'
import { aliveEdgesCall, edgeProtocol } from '../protocol/messages.ts'
import { exposedCredentialsCall, linkServicesHandler } from '../protocol/rpc.ts'
import type { PeerSources } from './api-tunnels.ts'
import type { EdgeService } from './service.ts'

interface Slot {
  /** Set when the cluster has its first edge node. No edge node is linked before that. */
  service?: EdgeService
}

/** Registers the protocol, which has to happen before the first link. */
export async function serveProtocol({ mesh }: { mesh: Mesh }): Promise<Started<{ edges: Slot }>> {
  const edges: Slot = {}
  mesh.links.serve({
    name: edgeProtocol,
    priority: 'control',
    roles: ['edge'],
    opened: (channel) => edges.service!.sessions.opened(channel),
  })
  return { gives: { edges } }
}

/** Loads no further code and starts no timer in a cluster without edge nodes. */
export async function start(node: PeerSources & { edges: Slot; localApi: LocalApi }): Promise<Started> {
  const { edges, mesh } = node
  const { membership } = node.cluster
  const open = async (): Promise<EdgeService> => {
    const { EdgeService } = await import('./service.ts')
    edges.service ??= new EdgeService({ ...node, log: node.log.child('edge') })
    return edges.service
  }
  const changed = async () => {
    if (edges.service || membership.edges.length > 0) (edges.service ?? (await open())).membersChanged()
  }
  aliveEdgesCall.serve(mesh.tunnels, async (report, peer) =>
    (await open()).liveness.collect(peer, report.edges, report.failed),
  )
  const unwatch = membership.onChange(() => void changed())
  await changed()
  return {
    async stop() {
      unwatch()
      await edges.service?.stop()
    },
    admin: [
      linkServicesHandler(mesh),
      handle(exposedCredentialsCall, async () => {
        const { exposedCredentials } = await import('./credentials.ts')
        return exposedCredentials(
          node.localApi.registry.view(),
          membership.edges.map(({ name }) => name),
        )
      }),
    ],
    warnings: () => edges.service?.warnings() ?? [],
    metrics() {
      if (edges.service === undefined) return []
      return [
        gauge('skein_edge_nodes', 'Edge nodes in the cluster.', membership.edges.length),
        gauge(
          'skein_edge_nodes_served',
          'Edge nodes that use this peer as their uplink.',
          edges.service.sessions.followers.size,
        ),
      ]
    },
  }
}
