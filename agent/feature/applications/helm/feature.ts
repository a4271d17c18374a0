import { defineFeature, servedByPeers } from '../../../framework/feature.ts'

/** Installs the charts that HelmChart objects describe, as k3s does. */
export const helm = defineFeature({
  name: 'helm',
  state: () => import('./settings.ts'),
  warnings: () => [import('./warnings.ts')],
  admission: () => import('./admission.ts'),
  controllers: () => import('./controllers.ts'),
  use: () => import('./use.ts'),
  load: () => import('./start.ts'),
  edge: servedByPeers,
})
