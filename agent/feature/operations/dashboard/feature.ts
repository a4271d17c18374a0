import { defineFeature } from '../../../framework/feature.ts'

/** The web dashboard. */
export const dashboard = defineFeature({
  name: 'dashboard',
  commands: [
    {
      name: 'dashboard',
      summary: 'open the web dashboard with a sign-in link',
      load: () => import('./command.ts'),
    },
  ],
  warnings: () => [import('./warnings.ts')],
  load: () => import('./start.ts'),
  edge: { note: 'Does not serve the dashboard.' },
})
