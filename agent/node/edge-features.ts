import { edgeVolumeBackup } from '../feature/backup/feature.ts'
import { edgeBandwidth } from '../feature/bandwidth/feature.ts'
import { diskHealth } from '../feature/disk-health/feature.ts'
import { edgeClient, edgeIdentity, edgeMembership, edgePassThrough } from '../feature/edge/feature.ts'
import { ingress } from '../feature/ingress/feature.ts'
import { edgeIpv6 } from '../feature/ipv6/feature.ts'
import { edgeK3s } from '../feature/k3s/feature.ts'
import { lock, lockShares } from '../feature/lock/feature.ts'
import { edgeManifests } from '../feature/manifests/feature.ts'
import { edgeMonitoring } from '../feature/monitoring/feature.ts'
import { edgeRegistries } from '../feature/registries/feature.ts'
import { edgeRejoin } from '../feature/rejoin/feature.ts'
import { sharedFlags } from '../feature/shared-flags/feature.ts'
import { supportBundle } from '../feature/support-bundle/feature.ts'
import { traffic } from '../feature/traffic/feature.ts'
import { edgeUpgrade } from '../feature/upgrade/feature.ts'
import { usageRecorder } from '../feature/usage/feature.ts'
import { edgeVolumes } from '../feature/volumes/feature.ts'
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
