import { defineFeature } from '../../../framework/feature.ts'

export const edgeLinks = defineFeature({
  name: 'edge-links',
  load: async () => ({ start: (await import('./peer/start.ts')).serveProtocol }),
})

/** On a full peer: serves the edge nodes. The manifests below run on an edge node. */
export const edge = defineFeature({
  name: 'edge',
  commands: [{ name: 'edge', summary: 'show what edge nodes can read', load: () => import('./command.ts') }],
  warnings: () => [import('./protocol/warnings.ts')],
  load: () => import('./peer/start.ts'),
})

export const edgeIdentity = defineFeature({
  name: 'edge-identity',
  readiness: 'mesh',
  load: () => import('./node/identity.ts'),
})

export const edgeMembership = defineFeature({ name: 'edge-membership', load: () => import('./node/membership.ts') })

export const edgeClient = defineFeature({ name: 'edge-client', load: () => import('./node/client.ts') })

export const edgePassThrough = defineFeature({
  name: 'edge-pass-through',
  readiness: 'api',
  load: () => import('./node/pass-through.ts'),
})
