import type { Role } from '../../mesh/link/links.ts'
import type { Logger } from '../../mesh/logger/logger.ts'
import type { CoreOptions } from '../cluster/component-options.ts'
import { audit } from '../feature/access/audit/feature.ts'
import { keys } from '../feature/access/keys/feature.ts'
import { lock, lockShares } from '../feature/access/lock/feature.ts'
import { oidc } from '../feature/access/oidc/feature.ts'
import { secrets } from '../feature/access/secrets/feature.ts'
import { users } from '../feature/access/users/feature.ts'
import { compose } from '../feature/applications/compose/feature.ts'
import { helm } from '../feature/applications/helm/feature.ts'
import { images } from '../feature/applications/images/feature.ts'
import { clusterImport } from '../feature/applications/import/feature.ts'
import { k3s } from '../feature/applications/k3s/feature.ts'
import { manifests } from '../feature/applications/manifests/feature.ts'
import { registries } from '../feature/applications/registries/feature.ts'
import { backup, snapshotSave, volumeBackup } from '../feature/data/backup/feature.ts'
import { diskHealth } from '../feature/data/disk-health/feature.ts'
import { history, reversal } from '../feature/data/history/feature.ts'
import { storageFormat } from '../feature/data/storage-format/feature.ts'
import { volumeControl } from '../feature/data/volumes/control/feature.ts'
import { volumeHolder, volumes } from '../feature/data/volumes/feature.ts'
import { volumeOverview } from '../feature/data/volumes/overview/feature.ts'
import { volumeSources } from '../feature/data/volumes/source/feature.ts'
import { bandwidth } from '../feature/network/bandwidth/feature.ts'
import { bgp } from '../feature/network/bgp/feature.ts'
import { connect } from '../feature/network/connect/feature.ts'
import { ingress } from '../feature/network/ingress/feature.ts'
import { ipv6 } from '../feature/network/ipv6/feature.ts'
import { loadBalancer } from '../feature/network/load-balancer/feature.ts'
import { publish } from '../feature/network/publish/feature.ts'
import { siteCertificates } from '../feature/network/site-certificates/feature.ts'
import { siteDns } from '../feature/network/site-dns/feature.ts'
import { traffic } from '../feature/network/traffic/feature.ts'
import { alerts } from '../feature/operations/alerts/feature.ts'
import { dashboard } from '../feature/operations/dashboard/feature.ts'
import { monitoring } from '../feature/operations/monitoring/feature.ts'
import { nodeRemoval } from '../feature/operations/node-removal/feature.ts'
import { rejoin } from '../feature/operations/rejoin/feature.ts'
import { sharedFlags } from '../feature/operations/shared-flags/feature.ts'
import { supportBundle } from '../feature/operations/support-bundle/feature.ts'
import { upgrade, upgradeCatchUp } from '../feature/operations/upgrade/feature.ts'
import { usage, usageRecorder } from '../feature/operations/usage/feature.ts'
import { conflicts } from '../feature/sites/autonomy/conflicts/feature.ts'
import { autonomy } from '../feature/sites/autonomy/feature.ts'
import { edge, edgeLinks } from '../feature/sites/edge/feature.ts'
import { failover } from '../feature/sites/failover/feature.ts'
import { siteDeployment } from '../feature/sites/site-deployment/feature.ts'
import { sites } from '../feature/sites/sites/feature.ts'
import type { DataDirectory } from '../framework/data-directory.ts'
import { type Feature, FeatureList } from '../framework/feature.ts'
import type { RunningFeatures } from '../framework/running-features.ts'
import * as core from './components/manifests.ts'

export interface NodeCalls {
  /** Aborted when the node shall stop, also while it starts. */
  signal: AbortSignal
  /** Called when the node cannot continue and should stop. The error says why, and what to do. */
  ended(error: Error): void
  /** Throws if a restart would apply settings with which the node has never started. */
  assertRestartable?(): void
}

/** What exists before the first feature starts. */
export interface NodeContext extends NodeCalls {
  options: CoreOptions
  directory: DataDirectory
  log: Logger
  role: Role
  /** The manifests of all features. */
  features: readonly Feature[]
  /** The features that have started. */
  running: RunningFeatures
}

/** Everything that runs in a full peer, in start order. A new feature is a folder in `agent/feature` and a line here. */
export const nodeFeatures = FeatureList.of<NodeContext>()
  .with(core.statusSocket)
  .with(lockShares)
  .with(core.payloadSpace)
  .with(core.identity)
  .with(core.upkeep)
  .with(diskHealth)
  .with(core.mesh)
  .with(core.podStreams)
  .with(audit)
  .with(volumes)
  .with(core.networkLinks)
  .with(edgeLinks)
  .with(upgradeCatchUp)
  .with(core.store)
  .with(core.health)
  .with(core.recovery)
  .with(snapshotSave)
  .with(supportBundle)
  .with(rejoin)
  .with(core.adminSocket)
  .with(core.localApi)
  .with(users)
  .with(oidc)
  .with(nodeRemoval)
  .with(core.siteClient)
  .with(lock)
  .with(bandwidth)
  .with(alerts)
  .with(usage)
  .with(history)
  .with(volumeControl)
  .with(core.control)
  .with(core.bootstrap)
  .with(sites)
  .with(siteDeployment)
  .with(helm)
  .with(backup)
  .with(secrets)
  .with(siteCertificates)
  .with(core.unpacking)
  .with(core.networkAddress)
  .with(core.api)
  .with(edge)
  .with(keys)
  .with(dashboard)
  .with(reversal)
  .with(conflicts)
  .with(compose)
  .with(clusterImport)
  .with(core.payload)
  .with(core.diskReserve)
  .with(autonomy)
  .with(core.network)
  .with(ipv6)
  .with(failover)
  .with(traffic)
  .with(loadBalancer)
  .with(bgp)
  .with(publish)
  .with(connect)
  .with(core.loopDelay)
  .with(monitoring)
  .with(ingress)
  .with(siteDns)
  .with(volumeSources)
  .with(images)
  .with(k3s)
  .with(registries)
  .with(core.runtime)
  .with(usageRecorder)
  .with(sharedFlags)
  .with(volumeHolder)
  .with(volumeOverview)
  .with(volumeBackup)
  .with(upgrade)
  .with(storageFormat)
  .with(core.firstSecrets)
  .with(manifests)
