import { defineFeature, servedByPeers } from '../../../framework/feature.ts'

/** Sends alerts by webhook and email. */
export const alerts = defineFeature({
  name: 'alerts',
  neededFor: 'pods',
  state: () => import('./settings.ts'),
  commands: [
    {
      name: 'notify',
      summary: 'set up alerts by webhook and email',
      load: () => import('./command.ts'),
    },
  ],
  warnings: () => [import('./risks.ts'), import('./model/warnings.ts'), import('./applications/warnings.ts')],
  load: () => import('./start.ts'),
  edge: servedByPeers,
})
