import { defineFeature } from '../../../framework/feature.ts'

/** Keeps crashes of containers and stops of the agent on a second node, for `skein why`. */
export const evidence = defineFeature({
  name: 'evidence',
  neededFor: 'pods',
  load: () => import('./start.ts'),
  edge: {
    note: 'Sends its own evidence to a full peer, and keeps none of other nodes.',
    load: () => import('./start.ts'),
  },
})
