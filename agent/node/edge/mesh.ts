import { anyRole } from '../../../mesh/link/links.ts'
import { DiskGuard } from '../../cluster/recovery/disk-guard.ts'
import { RestartRequested } from '../../feature/operations/upgrade/index.ts'
import { edgeNode } from '../../feature/sites/edge/feature.ts'
import type { EdgeMesh, EdgeMeshSources } from '../../feature/sites/edge/index.ts'
import type { Started } from '../../framework/feature.ts'
import { TrafficAttribution } from '../../framework/traffic-attribution.ts'
import { linkMetrics } from '../metrics/mesh.ts'
import { namedLinks } from '../status/link-status.ts'
import { refusedAddress } from '../status/refused-address.ts'

/** Opens an edge node's transports. No link is established before its membership starts. */
export async function start(
  node: EdgeMeshSources & { ended(error: Error): void },
): Promise<Started<{ mesh: EdgeMesh; attribution: TrafficAttribution }>> {
  const restart = () => node.ended(new RestartRequested())
  const diskGuard = await DiskGuard.open({ ...node, role: 'edge', halt() {}, restart })
  const mesh = await (await edgeNode.mesh()).EdgeMesh.open({ ...node, diskGuard }).catch((error) => {
    throw refusedAddress(error, '--mesh-listen')
  })
  const nameOf = (key: string) => mesh.nameOf(key)
  return {
    gives: { mesh, attribution: new TrafficAttribution() },
    stop: () => mesh.stop(),
    status: () => ({
      clusterTime: new Date(mesh.clock.nowMs()).toISOString(),
      links: namedLinks(mesh.links.status(anyRole), nameOf),
    }),
    metrics: () => linkMetrics(mesh.links.status(anyRole), nameOf),
  }
}
