import { defineFeature, servedByPeers } from '../../../framework/feature.ts'

/** Serves `skein node remove --drain`, and names that command to whoever deletes a member's Node object. */
export const nodeRemoval = defineFeature({
  name: 'node-removal',
  load: () => import('./start.ts'),
  edge: servedByPeers,
})
