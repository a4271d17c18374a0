import { defineFeature, servedByPeers } from '../../../framework/feature.ts'

export const edgeLinks = defineFeature({
  name: 'edge-links',
  load: async () => ({ start: (await import('./peer/start.ts')).serveProtocol }),
  edge: servedByPeers,
})

/** On a full peer: serves the edge nodes. */
export const edge = defineFeature({
  name: 'edge',
  commands: [{ name: 'edge', summary: 'show what edge nodes can read', load: () => import('./command.ts') }],
  warnings: () => [import('./protocol/warnings.ts')],
  load: () => import('./peer/start.ts'),
  edge: servedByPeers,
})

/** What an edge node runs in place of the core components that need the keyring or the store. */
export const edgeNode = {
  identity: () => import('./node/identity.ts'),
  mesh: () => import('./node/edge-mesh.ts'),
  membership: () => import('./node/membership.ts'),
  client: () => import('./node/client.ts'),
  passThrough: () => import('./node/pass-through.ts'),
}
