import { lock, lockShares } from '../feature/access/lock/feature.ts'
import { edgeK3s } from '../feature/applications/k3s/feature.ts'
import { edgeManifests } from '../feature/applications/manifests/feature.ts'
import { edgeRegistries } from '../feature/applications/registries/feature.ts'
import { edgeVolumeBackup } from '../feature/data/backup/feature.ts'
import { diskHealth } from '../feature/data/disk-health/feature.ts'
import { edgeVolumes } from '../feature/data/volumes/feature.ts'
import { edgeBandwidth } from '../feature/network/bandwidth/feature.ts'
import { ingress } from '../feature/network/ingress/feature.ts'
import { edgeIpv6 } from '../feature/network/ipv6/feature.ts'
import { traffic } from '../feature/network/traffic/feature.ts'
import { edgeMonitoring } from '../feature/operations/monitoring/feature.ts'
import { edgeRejoin } from '../feature/operations/rejoin/feature.ts'
import { sharedFlags } from '../feature/operations/shared-flags/feature.ts'
import { supportBundle } from '../feature/operations/support-bundle/feature.ts'
import { edgeUpgrade } from '../feature/operations/upgrade/feature.ts'
import { usageRecorder } from '../feature/operations/usage/feature.ts'
import { edgeClient, edgeIdentity, edgeMembership, edgePassThrough } from '../feature/sites/edge/feature.ts'
import { defineFeature, FeatureList } from '../framework/feature.ts'
import * as core from './components/manifests.ts'
import type { NodeContext } from './features.ts'

const mesh = defineFeature({ name: 'edge-mesh', readiness: 'mesh', load: () => import('./edge/mesh.ts') })
const upkeep = defineFeature({ name: 'edge-upkeep', load: () => import('./edge/upkeep.ts') })

/** Everything that runs in an edge node, in start order. The compiler refuses a feature that needs the keyring or the store. */
export const edgeFeatures = FeatureList.of<NodeContext>()
  .with(core.statusSocket)
  .with(lockShares)
  .with(core.payloadSpace)
  .with(edgeIdentity)
  .with(mesh)
  .with(upkeep)
  .with(diskHealth)
  .with(core.podStreams)
  .with(edgeVolumes)
  .with(core.networkLinks)
  .with(edgeMembership)
  .with(supportBundle)
  .with(edgeRejoin)
  .with(core.adminSocket)
  .with(edgeClient)
  .with(lock)
  .with(core.unpacking)
  .with(core.networkAddress)
  .with(edgePassThrough)
  .with(core.payload)
  .with(core.diskReserve)
  .with(core.network)
  .with(edgeIpv6)
  .with(traffic)
  .with(edgeBandwidth)
  .with(core.loopDelay)
  .with(edgeMonitoring)
  .with(ingress)
  .with(edgeK3s)
  .with(edgeRegistries)
  .with(core.runtime)
  .with(edgeVolumeBackup)
  .with(usageRecorder)
  .with(sharedFlags)
  .with(edgeUpgrade)
  .with(edgeManifests)
