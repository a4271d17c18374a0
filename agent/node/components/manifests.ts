/** The manifests of the core components. Each one's code is the file of its name in this folder. */
import { edgeNode } from '../../feature/sites/edge/feature.ts'
import { defineFeature, servedByPeers } from '../../framework/feature.ts'

export const statusSocket = defineFeature({
  name: 'status-socket',
  load: () => import('./status-socket.ts'),
  edge: 'same',
})

export const payloadSpace = defineFeature({
  name: 'payload-space',
  load: async () => ({ start: (await import('./payload.ts')).checkSpace }),
  edge: 'same',
})

export const identity = defineFeature({
  name: 'identity',
  readiness: 'mesh',
  load: () => import('./identity.ts'),
  edge: { note: 'Has a key of its own and a list of members, but no keyring.', load: edgeNode.identity },
})

export const fileMigrations = defineFeature({
  name: 'file-migrations',
  load: () => import('./file-migrations.ts'),
  edge: servedByPeers,
})

export const upkeep = defineFeature({
  name: 'upkeep',
  load: () => import('./upkeep.ts'),
  edge: { note: 'Warns only about disk space.', load: () => import('../edge/upkeep.ts') },
})

export const mesh = defineFeature({
  name: 'mesh',
  readiness: 'mesh',
  load: () => import('./mesh.ts'),
  edge: { note: 'Links to one full peer, its uplink, and does not vote.', load: () => import('../edge/mesh.ts') },
})

export const podStreams = defineFeature({
  name: 'pod-streams',
  load: () => import('./pod-streams.ts'),
  edge: 'same',
})

export const networkLinks = defineFeature({
  name: 'network-links',
  load: () => import('./network-links.ts'),
  edge: 'same',
})

export const store = defineFeature({
  name: 'store',
  readiness: 'store',
  load: () => import('./store.ts'),
  edge: { note: 'Stores only the list of members.', load: edgeNode.membership },
})

export const health = defineFeature({
  name: 'health',
  readiness: 'store',
  warnings: () => [
    import('../../framework/warnings.ts'),
    import('../../cluster/warnings.ts'),
    import('../status/warnings.ts'),
  ],
  load: () => import('./health.ts'),
  edge: servedByPeers,
})

export const recovery = defineFeature({
  name: 'recovery',
  load: () => import('./recovery.ts'),
  edge: servedByPeers,
})

export const adminSocket = defineFeature({
  name: 'admin-socket',
  state: () => import('../admin/state.ts'),
  load: () => import('../admin/start.ts'),
  edge: 'same',
})

export const localApi = defineFeature({
  name: 'local-api',
  load: () => import('./local-api.ts'),
  edge: servedByPeers,
})

export const objectMigrations = defineFeature({
  name: 'object-migrations',
  state: () => import('../../migrations/state.ts'),
  readiness: 'store',
  load: () => import('./object-migrations.ts'),
  edge: servedByPeers,
})

export const siteClient = defineFeature({
  name: 'site-client',
  load: () => import('./site-client.ts'),
  edge: { note: 'Caches the objects that the node may read.', load: edgeNode.client },
})

export const runtimeOutage = defineFeature({
  name: 'runtime-outage',
  neededFor: 'repair',
  warnings: () => [import('../repair/warnings.ts')],
  load: () => import('../repair/runtime-outage.ts'),
  edge: 'same',
})

export const leaderHandover = defineFeature({
  name: 'leader-handover',
  neededFor: 'repair',
  load: () => import('../repair/leader-handover.ts'),
  edge: servedByPeers,
})

export const control = defineFeature({
  name: 'control',
  readiness: 'control',
  load: () => import('./control.ts'),
  edge: servedByPeers,
})

export const bootstrap = defineFeature({
  name: 'bootstrap',
  load: () => import('./bootstrap.ts'),
  edge: servedByPeers,
})

export const unpacking = defineFeature({
  name: 'unpacking',
  load: async () => ({ start: (await import('./payload.ts')).startUnpacking }),
  edge: 'same',
})

export const networkAddress = defineFeature({
  name: 'network-address',
  load: () => import('./network-address.ts'),
  edge: 'same',
})

export const api = defineFeature({
  name: 'api',
  readiness: 'api',
  state: () => import('./api-settings.ts'),
  load: () => import('./api.ts'),
  edge: { note: 'Passes TLS connections on to its uplink.', load: edgeNode.passThrough },
})

export const payload = defineFeature({
  name: 'payload',
  load: () => import('./payload.ts'),
  edge: 'same',
})

export const diskReserve = defineFeature({
  name: 'disk-reserve',
  load: () => import('./disk-reserve.ts'),
  edge: 'same',
})

export const network = defineFeature({
  name: 'network',
  readiness: 'network',
  state: () => import('../../network/settings.ts'),
  warnings: () => [
    import('../../network/dns/warnings.ts'),
    import('../../network/host-firewall/warnings.ts'),
    import('../../network/ownership/warnings.ts'),
    import('../../network/pod-network/warnings.ts'),
    import('../../network/policy/warnings.ts'),
    import('../../network/probe/warnings.ts'),
    import('../../network/services/warnings.ts'),
  ],
  load: () => import('./network.ts'),
  edge: 'same',
})

export const loopDelay = defineFeature({
  name: 'loop-delay',
  load: () => import('./loop-delay.ts'),
  edge: 'same',
})

export const runtime = defineFeature({
  name: 'runtime',
  neededFor: 'pods',
  readiness: 'runtime',
  warnings: () => [
    import('../../worker/eviction/warnings.ts'),
    import('../../worker/image/integrity/warnings.ts'),
    import('../../worker/image/prefetch/warnings.ts'),
    import('../../worker/manifest/warnings.ts'),
    import('../../worker/log/warnings.ts'),
    import('../../worker/probe/warnings.ts'),
    import('../../worker/repair/warnings.ts'),
    import('../../worker/runtime/warnings.ts'),
    import('../../worker/shutdown/warnings.ts'),
    import('../../worker/static/warnings.ts'),
    import('../../worker/volume/local-device/warnings.ts'),
    import('../../worker/volume/local-path/warnings.ts'),
  ],
  load: () => import('./runtime.ts'),
  edge: 'same',
})

export const capabilities = defineFeature({
  name: 'capabilities',
  load: () => import('../status/capabilities.ts'),
  edge: 'same',
})

export const firstSecrets = defineFeature({
  name: 'first-secrets',
  load: () => import('./first-secrets.ts'),
  edge: servedByPeers,
})
