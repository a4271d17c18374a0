import type { LocalApi } from '../../../api/local/local-api.ts'
import type { OpenCluster } from '../../cluster/cluster.ts'
import type { Started } from '../../framework/feature.ts'
import type { ClusterVolumes } from '../volumes/index.ts'
import { historyAdmin, reversalAdmin } from './admin.ts'
import { serveHistory } from './api/group.ts'
import { keptHistory } from './retention-status.ts'

interface Needs {
  cluster: OpenCluster
  localApi: LocalApi
  clusterVolumes: ClusterVolumes
}

/** Serves the change history to root on this machine and through the API. */
export async function start({ cluster: { store }, localApi: { registry }, clusterVolumes }: Needs): Promise<Started> {
  serveHistory({ store, registry, clusterVolumes })
  const kept = keptHistory(() => store.kept())
  return { admin: historyAdmin({ store, registry }), status: async () => ({ history: await kept() }) }
}

/** Serves undo and restore to root. It starts after `api`, so that its writes pass the same admission as others. */
export async function startReversal({
  cluster: { store },
  localApi: { registry },
  clusterVolumes,
}: Needs): Promise<Started> {
  return { admin: reversalAdmin({ store, registry, clusterVolumes }) }
}
