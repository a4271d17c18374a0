import type { LocalApi } from '../../../api/local/local-api.ts'
import type { OpenCluster } from '../../cluster/cluster.ts'
import type { Started } from '../../framework/feature.ts'
import { historyAdmin, reversalAdmin } from './admin.ts'
import { serveHistory } from './api/group.ts'
import { keptHistory } from './retention-status.ts'

interface Needs {
  cluster: OpenCluster
  localApi: LocalApi
}

/** What was done to the cluster, told to root of this machine and by the API. */
export async function start({ cluster: { store }, localApi: { registry } }: Needs): Promise<Started> {
  serveHistory({ store, registry })
  const kept = keptHistory(() => store.kept())
  return { admin: historyAdmin({ store, registry }), status: async () => ({ history: await kept() }) }
}

/** Undo and restore for root. Behind `api`: until then a write would not be admitted as others are. */
export async function startReversal({ cluster: { store }, localApi: { registry } }: Needs): Promise<Started> {
  return { admin: reversalAdmin({ store, registry }) }
}
