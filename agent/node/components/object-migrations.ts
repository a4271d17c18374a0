import type { LocalApi } from '../../../api/local/local-api.ts'
import { resourcePrefix } from '../../../api/resource/cache/key.ts'
import type { ClusterView } from '../../../api/resource/definition.ts'
import { configmaps, nodes } from '../../../api/schema/generated/resources.ts'
import type { Node } from '../../../api/schema/generated/types/core-v1.ts'
import { previousFeatureLevel } from '../../../mesh/log/codec/feature-level.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import type { Mesh } from '../../../mesh/node/index.ts'
import type { NodeAssignment } from '../../cluster/assignment/node-assignment.ts'
import type { OpenCluster } from '../../cluster/cluster.ts'
import { isOnTrial, skippedRelease, TrialRefused } from '../../feature/operations/upgrade/index.ts'
import type { DataDirectory } from '../../framework/data-directory.ts'
import type { Started } from '../../framework/feature.ts'
import type { RunningFeatures } from '../../framework/lifecycle/running-features.ts'
import { Reconciler } from '../../framework/reconciler.ts'
import { release } from '../../framework/release.ts'
import { settingsNamespace } from '../../framework/settings.ts'
import { objectMigrations } from '../../migrations/list.ts'
import { LevelRefused, MigrationRefused, Migrator } from '../../migrations/migrator.ts'
import { reportOf } from '../../network/ownership/node-report.ts'

interface Needs {
  assignment: NodeAssignment
  directory: DataDirectory
  mesh: Mesh
  cluster: OpenCluster
  localApi: LocalApi
  running: RunningFeatures
  signal: AbortSignal
  log: Logger
}

/** After an election, the leader has not heard from every member at once. */
const refusalDelayMs = 15_000

/** Runs the migrations before any feature reads the objects. Only their first run in a cluster waits for quorum. */
export async function start(node: Needs): Promise<Started<{ migrateObjects(): void }>> {
  const { cluster, localApi, running, signal } = node
  const log = node.log.child('migrations')
  const view = localApi.registry.view()
  const migrator = new Migrator({
    migrations: objectMigrations,
    view,
    directory: node.directory,
    client: localApi.client('system:skein:migrations'),
    store: cluster.store,
    nodeName: node.assignment.nodeName,
    levels: cluster.levels,
    unsupportedLeader: () => unsupportedLeader(node.mesh, view),
    isOnTrial,
    log,
  })
  let firstRefusalMs: number | undefined
  while (!(await migrator.hasRun())) {
    signal.throwIfAborted()
    await migrator.run().catch(async (error: Error) => {
      if (error instanceof MigrationRefused) throw new TrialRefused(error.message)
      if (isOnTrial && error instanceof LevelRefused) {
        firstRefusalMs ??= performance.now()
        if (performance.now() - firstRefusalMs > refusalDelayMs) throw new TrialRefused(error.message)
      }
      running.explainWait('store', `the upgrade must migrate the cluster first: ${error.message}`)
      await Bun.sleep(1000)
    })
  }
  const reconciler = new Reconciler({
    reconcile: () => migrator.run(),
    failed: ({ message }) => log.warn('a migration has not finished; trying again', { error: message }),
    retry: { firstMs: 1000, maxMs: 5 * 60_000 },
  })
  const watched = objectMigrations.flatMap(({ watchedConfigMaps = [] }) => watchedConfigMaps)
  const revisions = (): string => watched.map((name) => view.get(configmaps, settingsNamespace, name)?.revision).join()
  let seen = revisions()
  const unlisten = localApi.registry.cache.of(resourcePrefix(configmaps)).listen(() => {
    if (revisions() !== seen) reconciler.wake()
    seen = revisions()
  })
  // The previous release may have run again since then. Without quorum, this run fails and the node starts.
  await reconciler.runNow()
  return {
    gives: { migrateObjects: () => reconciler.wake() },
    async stop() {
      unlisten()
      // A run may be waiting for quorum, and can safely be interrupted.
      void reconciler.stop()
    },
  }
}

/** A Node keeps its old version until its agent has started, but a leader of this release raises the level by itself. */
function unsupportedLeader(mesh: Mesh, view: ClusterView): string | undefined {
  const { role, leader, featureLevel } = mesh.consensus.status
  if (role === 'leader' || leader === null || featureLevel >= previousFeatureLevel) return undefined
  const name = mesh.nameOf(leader) ?? leader
  const node = view.get(nodes, '', name)?.object as Node | undefined
  const version = node && reportOf(node).version
  return version && skippedRelease(version, release.version) ? name : undefined
}
