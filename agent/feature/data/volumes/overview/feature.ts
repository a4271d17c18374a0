import { defineFeature, servedByPeers } from '../../../../framework/feature.ts'

/** Shows the volumes of all classes in commands, the dashboard, warnings and metrics, and serves the commands that change them. */
export const volumeOverview = defineFeature({
  name: 'volumes-overview',
  commands: [
    {
      name: 'volumes',
      aliases: ['volume'],
      summary: 'list, back up, restore and fail over persistent volumes',
      load: () => import('../command/volumes.ts'),
    },
  ],
  warnings: () => [import('./warnings.ts')],
  load: () => import('./start.ts'),
  edge: servedByPeers,
})
