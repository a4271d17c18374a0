import type { LiveKeyring } from '../../../mesh/identity/keys/live-keyring.ts'
import type { Mesh } from '../../../mesh/node/index.ts'
import { DamagedView } from '../../../mesh/store/replicated/load-state.ts'
import { adminHandlers, voterReachability } from '../../cluster/admin.ts'
import { syncKeyringFile } from '../../cluster/certificate/keyring-file.ts'
import type { OpenCluster } from '../../cluster/cluster.ts'
import { openCluster } from '../../cluster/cluster.ts'
import { NodeRemovedError } from '../../cluster/leave.ts'
import type { MeshSources } from '../../cluster/mesh.ts'
import { DamageRepair } from '../../cluster/recovery/damage-repair.ts'
import { orderReset, resetIfOrdered } from '../../cluster/recovery/log-reset.ts'
import { resetLogCall } from '../../cluster/recovery/rpc.ts'
import { timeHandlers } from '../../cluster/time-admin.ts'
import { isOnTrial, RestartRequested } from '../../feature/operations/upgrade/index.ts'
import { handle } from '../../framework/admin-rpc.ts'
import type { RunningNode, Started } from '../../framework/feature.ts'
import { storeMetrics } from '../metrics/mesh.ts'
import { clusterWarningsOf, quorumStatus } from '../status/cluster-status.ts'
import { damageWarnings } from '../status/stored-data.ts'

interface Needs extends MeshSources {
  mesh: Mesh
  liveKeyring: LiveKeyring
  running: RunningNode
  /** Stops the node. The error says why, and what to do. */
  ended(error: Error): void
}

/** Opens the replicated log, the store and the membership. */
export async function start(node: Needs): Promise<Started<{ cluster: OpenCluster }>> {
  const { mesh, assignment, log, ended } = node
  const sources = { ...node, isOnTrial }
  if (await resetIfOrdered(sources, () => mesh.linkKnownPeers())) throw new RestartRequested()
  const repair = await DamageRepair.open(sources)
  const cluster = await openCluster({
    ...node,
    failed: ({ message }) => ended(new Error(`${message}; correct the problem, then start the node again`)),
    removed: () => ended(new NodeRemovedError()),
    viewSetAside: () => repair.record(node.directory.view),
    outvoted() {
      repair.prepare(new DamagedView('its checksum differs from that of the other nodes')).then(
        () => ended(new RestartRequested()),
        ({ message }: Error) => log.error('the store stays stopped', { error: message }),
      )
    },
  }).catch(async (error: unknown) => {
    await repair.prepare(error)
    throw new RestartRequested()
  })
  log.info('in the cluster', {
    cluster: assignment.clusterName,
    node: assignment.nodeName,
    number: assignment.nodeNumber,
  })
  const { consensus, links } = mesh
  const { membership } = cluster
  const stopSync = syncKeyringFile({ ...node, membership, path: node.directory.keyring, self: links.self })
  return {
    gives: { cluster },
    stop: () => cluster.stop().finally(stopSync),
    status: async () => ({
      quorum: quorumStatus(consensus.status, cluster.membership, await voterReachability({ mesh, cluster })),
    }),
    warnings: async () => [
      ...clusterWarningsOf(consensus.status, cluster.membership, await voterReachability({ mesh, cluster })),
      // The mesh reports any later finding.
      ...(consensus.damage.status.found > 0 ? [] : damageWarnings({ found: 1, unrepaired: 0, newest: repair.newest })),
    ],
    admin: [
      ...adminHandlers({ ...node, cluster }),
      ...timeHandlers({ mesh, cluster }),
      handle(resetLogCall, async () => orderReset(sources, await voterReachability({ mesh, cluster }))),
    ],
    metrics: () => storeMetrics(links.self, consensus.status, consensus.durations, cluster.store.durations),
  }
}
