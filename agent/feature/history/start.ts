import type { LocalApi } from '../../../api/local/local-api.ts'
import type { OpenCluster } from '../../cluster/cluster.ts'
import { part } from '../../framework/feature.ts'
import { historyAdmin, reversalAdmin } from './admin.ts'
import { serveHistory } from './api/group.ts'
import { keptHistory } from './kept-history.ts'

interface Needs {
  cluster: OpenCluster
  localApi: LocalApi
}

/** What was done to the cluster, told to root of this machine and by the API. */
export const history = part({
  async start({ cluster: { store }, localApi: { registry } }: Needs) {
    serveHistory({ store, registry })
    const kept = keptHistory(() => store.kept())
    return { admin: historyAdmin({ store, registry }), status: async () => ({ history: await kept() }) }
  },
})

/** Undo and restore for root. Behind `api`: until then a write would not be admitted as others are. */
export const reversal = part({
  async start({ cluster: { store }, localApi: { registry } }: Needs) {
    return { admin: reversalAdmin({ store, registry }) }
  },
})
