import type { Mesh } from '../../../../mesh/node/index.ts'
import type { OpenCluster } from '../../../cluster/cluster.ts'
import { handle } from '../../../framework/admin-rpc.ts'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import type { Started } from '../../../framework/feature.ts'
import { counter } from '../../../framework/metrics.ts'
import { diskUsage, writtenBytes } from './disk-usage.ts'
import { nodeStorageCall, type OwnStorage, queryNodes } from './peer-rpc.ts'
import { overviewCall } from './rpc.ts'

interface Needs {
  directory: DataDirectory
  mesh: Mesh
  cluster: OpenCluster
}

export async function start({ directory, mesh, cluster }: Needs): Promise<Started> {
  const { links, tunnels, consensus } = mesh
  const own = async (): Promise<OwnStorage> => ({ state: 'ready', ...(await diskUsage(directory)) })
  nodeStorageCall.serve(tunnels, own)
  return {
    metrics() {
      const written = writtenBytes()
      return written === undefined
        ? []
        : [counter('skein_agent_written_bytes_total', 'Bytes that the agent process has written to disk.', written)]
    },
    admin: [
      handle(overviewCall, async () => ({
        format: 'compact' as const,
        featureLevel: consensus.status.featureLevel,
        nodes: await queryNodes({ links, tunnels, members: () => cluster.membership.admitted }, own),
      })),
    ],
  }
}
