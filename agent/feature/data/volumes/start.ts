import type { Mesh } from '../../../../mesh/node/index.ts'
import type { NodeAssignment } from '../../../cluster/assignment/node-assignment.ts'
import { AdminRefusal, handle } from '../../../framework/admin-rpc.ts'
import type { RunningNode, Started } from '../../../framework/feature.ts'
import { type ClusterVolumes, serveClusterVolumes } from './cluster-volumes.ts'
import { type HolderRoutes, serveHolderRoutes } from './holder/routes.ts'
import { listClusterVolumesCall } from './rpc.ts'

interface Needs {
  mesh: Mesh
  assignment: NodeAssignment
  running: RunningNode
}

export async function start({
  mesh,
  assignment: { nodeName },
  running,
}: Needs): Promise<Started<{ clusterVolumes: ClusterVolumes; holderReports: HolderRoutes }>> {
  const members = () => mesh.roster.members
  const edges = () => mesh.roster.nodes.filter(({ role }) => role === 'edge')
  const clusterVolumes = serveClusterVolumes({ nodeName, tunnels: mesh.tunnels, members, edges, admin: running.admin })
  const list = (node: string | undefined) => {
    if (node === undefined) return clusterVolumes.list()
    if (mesh.roster.nodeNamed(node)) return clusterVolumes.list([node])
    throw new AdminRefusal(`--node ${node}: this cluster has no such node; see kubectl get nodes`)
  }
  return {
    gives: { holderReports: serveHolderRoutes(nodeName, { tunnels: mesh.tunnels, members }), clusterVolumes },
    admin: [handle(listClusterVolumesCall, async ({ node }) => ({ ...(await list(node)), self: nodeName }))],
  }
}
