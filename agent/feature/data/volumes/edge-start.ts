import type { Tunnels } from '../../../../mesh/tunnel/tunnels.ts'
import type { RunningNode, Started } from '../../../framework/feature.ts'
import { serveClusterVolumes } from './cluster-volumes.ts'

interface Needs {
  mesh: { tunnels: Tunnels }
  assignment: { nodeName: string }
  running: RunningNode
}

export async function start({ mesh: { tunnels }, assignment: { nodeName }, running }: Needs): Promise<Started> {
  serveClusterVolumes({ nodeName, tunnels, members: () => [], edges: () => [], admin: running.admin })
  return {}
}
