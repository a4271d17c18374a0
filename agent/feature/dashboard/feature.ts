import { defineFeature } from '../../framework/feature.ts'

/** The web dashboard. */
export const dashboard = defineFeature({
  name: 'dashboard',
  commands: [
    {
      name: 'page',
      summary: 'show the cluster in a browser: prints a link that signs in once',
      load: () => import('./command.ts'),
    },
  ],
  warnings: () => [import('./warnings.ts')],
  load: () => import('./start.ts'),
})
