import type { Role } from '../../mesh/link/links.ts'
import type { Logger } from '../../mesh/logger/logger.ts'
import type { CoreOptions } from '../cluster/component-options.ts'
import { alerts } from '../feature/alerts/feature.ts'
import { audit } from '../feature/audit/feature.ts'
import { conflicts } from '../feature/autonomy/conflicts/feature.ts'
import { autonomy } from '../feature/autonomy/feature.ts'
import { backup, snapshotSave, volumeBackup } from '../feature/backup/feature.ts'
import { bandwidth } from '../feature/bandwidth/feature.ts'
import { bgp } from '../feature/bgp/feature.ts'
import { compose } from '../feature/compose/feature.ts'
import { connect } from '../feature/connect/feature.ts'
import { dashboard } from '../feature/dashboard/feature.ts'
import { diskHealth } from '../feature/disk-health/feature.ts'
import { edge, edgeLinks } from '../feature/edge/feature.ts'
import { failover } from '../feature/failover/feature.ts'
import { helm } from '../feature/helm/feature.ts'
import { history, reversal } from '../feature/history/feature.ts'
import { images } from '../feature/images/feature.ts'
import { clusterImport } from '../feature/import/feature.ts'
import { ingress } from '../feature/ingress/feature.ts'
import { ipv6 } from '../feature/ipv6/feature.ts'
import { k3s } from '../feature/k3s/feature.ts'
import { keys } from '../feature/keys/feature.ts'
import { loadBalancer } from '../feature/load-balancer/feature.ts'
import { lock, lockShares } from '../feature/lock/feature.ts'
import { manifests } from '../feature/manifests/feature.ts'
import { monitoring } from '../feature/monitoring/feature.ts'
import { nodeRemoval } from '../feature/node-removal/feature.ts'
import { oidc } from '../feature/oidc/feature.ts'
import { publish } from '../feature/publish/feature.ts'
import { registries } from '../feature/registries/feature.ts'
import { rejoin } from '../feature/rejoin/feature.ts'
import { secrets } from '../feature/secrets/feature.ts'
import { sharedFlags } from '../feature/shared-flags/feature.ts'
import { siteCertificates } from '../feature/site-certificates/feature.ts'
import { siteDeployment } from '../feature/site-deployment/feature.ts'
import { siteDns } from '../feature/site-dns/feature.ts'
import { sites } from '../feature/sites/feature.ts'
import { storageFormat } from '../feature/storage-format/feature.ts'
import { supportBundle } from '../feature/support-bundle/feature.ts'
import { traffic } from '../feature/traffic/feature.ts'
import { upgrade, upgradeCatchUp } from '../feature/upgrade/feature.ts'
import { usage, usageRecorder } from '../feature/usage/feature.ts'
import { users } from '../feature/users/feature.ts'
import { volumeControl } from '../feature/volumes/control/feature.ts'
import { volumeHolder, volumes } from '../feature/volumes/feature.ts'
import { volumeOverview } from '../feature/volumes/overview/feature.ts'
import { volumeSources } from '../feature/volumes/source/feature.ts'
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
