import { defineFeature, servedByPeers } from '../../../framework/feature.ts'

/** Shows how much disk space the cluster state takes on each node, and how much each agent writes. */
export const storageFormat = defineFeature({
  name: 'storage-format',
  commands: [
    {
      name: 'storage-format',
      summary: 'show the disk usage of the cluster state',
      load: () => import('./command.ts'),
    },
  ],
  load: () => import('./start.ts'),
  edge: servedByPeers,
})
