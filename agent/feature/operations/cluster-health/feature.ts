import { defineFeature, servedByPeers } from '../../../framework/feature.ts'

/** Reports the health of the whole cluster as incidents. */
export const clusterHealth = defineFeature({
  name: 'cluster-health',
  neededFor: 'pods',
  commands: [
    {
      name: 'health',
      summary: 'show whether the cluster is healthy, site by site, and its incidents',
      load: () => import('./command.ts'),
    },
  ],
  load: () => import('./start.ts'),
  edge: servedByPeers,
})
