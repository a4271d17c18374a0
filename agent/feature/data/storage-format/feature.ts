import { defineFeature, servedByPeers } from '../../../framework/feature.ts'

/** Shows the storage format, and switches an upgraded cluster to the compact format. */
export const storageFormat = defineFeature({
  name: 'storage-format',
  state: () => import('./state.ts'),
  commands: [
    {
      name: 'storage-format',
      summary: 'show or switch the format of the cluster state on disk',
      load: () => import('./command.ts'),
    },
  ],
  warnings: () => [import('./warnings.ts')],
  load: () => import('./start.ts'),
  edge: servedByPeers,
})
