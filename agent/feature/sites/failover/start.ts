import type { LocalApi } from '../../../../api/local/local-api.ts'
import { verdictOf } from '../../../../api/object/site.ts'
import { anyRole } from '../../../../mesh/link/links.ts'
import type { Mesh } from '../../../cluster/mesh.ts'
import { handle } from '../../../framework/admin-rpc.ts'
import type { Started } from '../../../framework/feature.ts'
import { gauge } from '../../../framework/metrics.ts'
import type { NetworkAccess } from '../../../network/network-access.ts'
import type { NeighbourMonitor } from './neighbour-monitor.ts'
import { type NeighbourSources, watchNeighbours } from './neighbours.ts'
import { failoverStatusCall, setFailoverCall } from './rpc.ts'

interface Needs extends NeighbourSources {
  mesh: Mesh
  localApi: LocalApi
  networkAccess: NetworkAccess
  shareNeighbours?(monitor: NeighbourMonitor): void
}

export async function start(node: Needs): Promise<Started> {
  const client = node.siteClient(`system:node:${node.assignment.nodeName}`)
  const neighbours = await watchNeighbours(node, client, anyRole)
  const monitor = neighbours.monitors.get('peer')!
  node.mesh.hasOutlived = (name, contactMs) => monitor.hasOutlived(name, contactMs)
  node.shareNeighbours?.(monitor)
  const admin = () => import('./admin.ts')
  return {
    stop: neighbours.stop,
    warnings: neighbours.warnings,
    metrics: () => [
      ...['linked', 'probing', 'silent'].map((state) => {
        const count = neighbours.status().filter((neighbour) => neighbour.state === state).length
        return gauge('skein_failover_neighbours', 'Neighbours that this node watches.', count, { state })
      }),
      ...['dead', 'cut-off', 'lost'].map((verdict) => {
        const count = node.networkAccess.nodes().filter((one) => verdictOf(one) === verdict).length
        return gauge('skein_failover_nodes', 'Nodes that are dead, cut off or lost.', count, { verdict })
      }),
    ],
    admin: [
      handle(failoverStatusCall, async () => (await admin()).failoverStatus(client, neighbours.status())),
      handle(setFailoverCall, async (change) =>
        (await admin()).setFailover(node.localApi.client('system:skein:failover'), change),
      ),
    ],
  }
}
