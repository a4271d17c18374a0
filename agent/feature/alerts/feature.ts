import { defineFeature } from '../../framework/feature.ts'

/** Sends alerts by webhook and email. */
export const alerts = defineFeature({
  name: 'alerts',
  commands: [
    {
      name: 'notify',
      summary: 'say who is told by webhook or mail when something is wrong',
      load: () => import('./command.ts'),
    },
  ],
  warnings: () => [import('./warnings.ts')],
  load: () => import('./start.ts'),
})
