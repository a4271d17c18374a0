import type { LocalApi } from '../../../../api/local/local-api.ts'
import { persistentvolumeclaims, secrets } from '../../../../api/schema/generated/resources.ts'
import type { SiteHints } from '../../../../api/server/request/server-context.ts'
import type { Keyring } from '../../../../mesh/identity/keyring.ts'
import type { NodeMesh } from '../../../../mesh/node/index.ts'
import type { NodeAssignment } from '../../../cluster/assignment/node-assignment.ts'
import type { OpenCluster } from '../../../cluster/cluster.ts'
import type { Started } from '../../../framework/feature.ts'
import type { ClusterVolumes, HolderReports } from '../volumes/index.ts'
import { undeleteWith } from '../volumes/light-index.ts'
import { historyAdmin, reversalAdmin } from './admin.ts'
import { serveHistory } from './api/group.ts'
import type { HistorySources, OwnNode } from './model/query-context.ts'
import { isUpgradeRecord } from './model/reconcilers.ts'
import { recreatedClaimGuard } from './recreated/admission.ts'
import { earlierDataWarnings } from './recreated/health.ts'
import { pruningRisks } from './recreated/risks.ts'
import { keptHistory } from './retention-status.ts'

interface Needs extends Pick<HistorySources, 'findEvidence'>, Pick<OwnNode, 'siteLogs'> {
  assignment: NodeAssignment
  mesh: NodeMesh
  running: Pick<OwnNode, 'admin'>
  siteHints: SiteHints
  cluster: OpenCluster
  localApi: LocalApi
  clusterVolumes: ClusterVolumes
  holderReports: HolderReports
  keyring: Keyring
}

function sourcesOf({
  cluster: { store, apiStore },
  localApi,
  clusterVolumes,
  holderReports,
  keyring,
  findEvidence,
}: Needs): HistorySources {
  const undeleteReplicated = undeleteWith(localApi.client('system:skein:volumes'))
  return {
    store,
    decrypt: apiStore.decrypt,
    registry: localApi.registry,
    clusterVolumes,
    undeleteReplicated,
    holderReports,
    wasRestored: () => keyring.operations.generation > 1,
    findEvidence,
  }
}

/** Serves the change history to root on this machine and through the API. */
export async function start(node: Needs): Promise<Started> {
  const sources = sourcesOf(node)
  const { store, decrypt, registry, findEvidence } = sources
  const own: OwnNode = {
    name: node.assignment.nodeName,
    nodeCidr: node.assignment.nodeCidr,
    admin: node.running.admin,
    peers: { tunnels: node.mesh.tunnels, members: () => node.cluster.membership.nodes },
    siteLogs: node.siteLogs,
    branchView: () => node.siteHints.branchView,
  }
  serveHistory({ ...sources, node: own })
  registry.admission.add(recreatedClaimGuard(sources))
  const kept = keptHistory(() => store.kept())
  return {
    admin: historyAdmin({ store, decrypt, registry, findEvidence, node: own }),
    warnings: () => earlierDataWarnings(sources),
    async risks() {
      const view = registry.view()
      const { risks } = pruningRisks(view)
      if (view.list(persistentvolumeclaims).length === 0 && !view.list(secrets).some(isUpgradeRecord)) return { risks }
      const { emptyStartRisks } = await import('./recreated/empty-start.ts')
      return { risks: [...risks, ...(await emptyStartRisks(sources))] }
    },
    status: async () => ({ history: await kept() }),
  }
}

/** Serves undo and restore to root. It starts after `api`, so that its writes pass the same admission as others. */
export async function startReversal(node: Needs): Promise<Started> {
  return { admin: reversalAdmin(sourcesOf(node)) }
}
