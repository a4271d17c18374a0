import { defineFeature, servedByPeers } from '../../../../framework/feature.ts'

/** Shows the volumes of all classes in commands, the dashboard, warnings and metrics, and serves the commands that change them. */
export const volumeOverview = defineFeature({
  name: 'volumes-overview',
  warnings: () => [import('./warnings.ts')],
  load: () => import('./start.ts'),
  edge: servedByPeers,
})
