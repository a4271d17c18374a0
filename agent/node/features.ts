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
import { addresses } from '../feature/network/addresses/feature.ts'
import { bandwidth } from '../feature/network/bandwidth/feature.ts'
import { bgp } from '../feature/network/bgp/feature.ts'
import { connect } from '../feature/network/connect/feature.ts'
import { ingress } from '../feature/network/ingress/feature.ts'
import { ipv6 } from '../feature/network/ipv6/feature.ts'
import { loadBalancer } from '../feature/network/load-balancer/feature.ts'
import { networkCheck } from '../feature/network/network-check/feature.ts'
import { portMapping, portMappingFirewall } from '../feature/network/port-mapping/feature.ts'
import { publish } from '../feature/network/publish/feature.ts'
import { siteCertificates } from '../feature/network/site-certificates/feature.ts'
import { siteDns } from '../feature/network/site-dns/feature.ts'
import { traffic } from '../feature/network/traffic/feature.ts'
import { alerts } from '../feature/operations/alerts/feature.ts'
import { availability } from '../feature/operations/availability/feature.ts'
import { clusterHealth } from '../feature/operations/cluster-health/feature.ts'
import { dashboard } from '../feature/operations/dashboard/feature.ts'
import { evidence } from '../feature/operations/evidence/feature.ts'
import { settingsExport } from '../feature/operations/export/feature.ts'
import { logSearch } from '../feature/operations/log-search/feature.ts'
import { monitoring } from '../feature/operations/monitoring/feature.ts'
import { nodeControl } from '../feature/operations/node-control/feature.ts'
import { nodeRemoval } from '../feature/operations/node-removal/feature.ts'
import { rejoin } from '../feature/operations/rejoin/feature.ts'
import { removedNodes, standstill } from '../feature/operations/removed-nodes/feature.ts'
import { sharedFlags } from '../feature/operations/shared-flags/feature.ts'
import { supportBundle } from '../feature/operations/support-bundle/feature.ts'
import { upgrade, upgradeCatchUp, upgradeSkew } from '../feature/operations/upgrade/feature.ts'
import type { StartSettings } from '../feature/operations/upgrade/index.ts'
import { nodeSettings } from '../feature/operations/upgrade/node-settings/feature.ts'
import { usage, usageRecorder } from '../feature/operations/usage/feature.ts'
import { conflicts } from '../feature/sites/autonomy/conflicts/feature.ts'
import { autonomy } from '../feature/sites/autonomy/feature.ts'
import { edge, edgeLinks } from '../feature/sites/edge/feature.ts'
import { failover, neighbours } from '../feature/sites/failover/feature.ts'
import { fencing } from '../feature/sites/fencing/feature.ts'
import { yielding } from '../feature/sites/fencing/yield/feature.ts'
import { siteDeployment } from '../feature/sites/site-deployment/feature.ts'
import { siteLog } from '../feature/sites/site-log/feature.ts'
import { sites } from '../feature/sites/sites/feature.ts'
import { witness } from '../feature/sites/witness/feature.ts'
import type { DataDirectory } from '../framework/data-directory.ts'
import type { Feature } from '../framework/feature.ts'
import { FeatureList } from '../framework/lifecycle/feature-list.ts'
import type { RunningFeatures } from '../framework/lifecycle/running-features.ts'
import * as core from './components/manifests.ts'

export interface NodeCalls {
  /** Aborted when the node shall stop, also while it starts. */
  signal: AbortSignal
  /** Called when the node cannot continue and should stop. The error says why, and what to do. */
  ended(error: Error): void
  /** Stops the pods, and all else that outlives the agent. It keeps all data. No feature that runs pods may be running. */
  stopPods(): Promise<void>
  /** Throws if a restart would apply settings with which the node has never started. */
  assertRestartable?(): void
  /** Where the options come from. Absent if the node cannot take settings from the cluster. */
  startSettings?: StartSettings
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

/**
 * Everything that runs in a node, in start order. A new feature is a folder in `agent/feature` and a line here. It is essential only if the
 * mesh, the vote or the API needs it, or if it must fail closed: authentication, authorization, audit and encryption.
 */
export const nodeFeatures = FeatureList.of<NodeContext>()
  .essential(core.statusSocket)
  .essential(lockShares)
  .essential(core.payloadSpace)
  .essential(core.identity)
  .essential(core.fileMigrations)
  .optional(core.upkeep)
  .optional(diskHealth)
  .essential(core.mesh)
  .essential(core.podStreams)
  .essential(audit)
  .essential(volumes)
  .essential(core.networkLinks)
  .essential(edgeLinks)
  .essential(upgradeCatchUp)
  .essential(core.store)
  .essential(removedNodes)
  .essential(core.health)
  .essential(core.recovery)
  .optional(snapshotSave)
  .optional(supportBundle)
  .optional(nodeControl)
  .optional(networkCheck)
  .essential(rejoin)
  .essential(core.adminSocket)
  .essential(core.localApi)
  .essential(upgradeSkew)
  .essential(core.objectMigrations)
  .essential(users)
  .essential(oidc)
  .optional(nodeRemoval)
  .essential(core.siteClient)
  .optional(portMapping)
  .essential(lock)
  .essential(neighbours)
  .essential(siteLog)
  .essential(fencing)
  .optional(bandwidth)
  .optional(alerts)
  .optional(clusterHealth, alerts)
  .optional(usage)
  .optional(logSearch)
  .optional(evidence)
  .optional(history)
  .essential(volumeControl)
  .essential(core.control)
  .essential(core.bootstrap)
  .optional(core.leaderHandover)
  .optional(sites)
  .optional(yielding, sites)
  .optional(witness)
  .optional(siteDeployment)
  .optional(helm)
  .optional(backup)
  .essential(secrets)
  .optional(siteCertificates)
  .essential(core.unpacking)
  .essential(core.networkAddress)
  .essential(core.api)
  .essential(edge)
  .essential(keys)
  .optional(dashboard)
  .optional(reversal, history)
  .optional(conflicts)
  .optional(compose)
  .optional(clusterImport)
  .optional(settingsExport)
  .optional(core.payload)
  .optional(core.diskReserve, core.payload)
  .optional(autonomy)
  .optional(core.network, core.payload, autonomy)
  .optional(portMappingFirewall, core.network)
  .optional(ipv6, core.network)
  .optional(failover, core.network)
  .optional(traffic, core.network)
  .optional(addresses, core.network)
  .optional(loadBalancer, core.network)
  .optional(bgp, core.network)
  .optional(publish, core.network)
  .optional(connect, dashboard)
  .optional(core.loopDelay)
  .optional(monitoring)
  .optional(ingress, core.network)
  .optional(siteDns, core.network)
  .optional(volumeSources)
  .optional(images)
  .optional(k3s)
  .optional(registries)
  .optional(core.runtime, core.network, images, registries)
  .optional(usageRecorder, core.runtime, usage)
  .optional(availability, core.network)
  .optional(sharedFlags)
  .optional(volumeHolder, core.payload, core.network, core.runtime, volumeSources)
  .optional(volumeOverview, volumeHolder)
  .optional(volumeBackup, core.payload, core.runtime, backup, volumeSources)
  .optional(core.runtimeOutage)
  .optional(upgrade)
  .optional(storageFormat)
  .optional(nodeSettings)
  .optional(core.capabilities)
  .essential(core.firstSecrets)
  .optional(manifests)

/** What runs with `--disable-worker`. The pod network and the worker need the payload, so they are left out with it. */
export const controlPlaneFeatures = nodeFeatures.without(core.payloadSpace, core.unpacking, core.payload, autonomy)

/**
 * What runs on a node that was removed or replaced while it was away: its status, and the commands that save or recover its state.
 * Nothing here may act outside the node or change a volume.
 */
export const removedNodeFeatures = FeatureList.of<NodeContext>()
  .essential(core.identity)
  .essential(core.fileMigrations)
  .essential(standstill)
  .essential(core.mesh)
  .essential(core.store)
  .essential(core.recovery)
  .optional(snapshotSave)
  .essential(rejoin)
  .essential(core.adminSocket)
