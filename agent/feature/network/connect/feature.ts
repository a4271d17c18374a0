import { defineFeature } from '../../../framework/feature.ts'

/** Gives a user's machine the cluster's API, dashboard, Services and DNS names, through any NAT. */
export const connect = defineFeature({
  name: 'connect',
  state: () => import('./server/state.ts'),
  commands: [
    {
      name: 'connect',
      summary: "reach the cluster's API and Services from a laptop",
      load: () => import('./command.ts'),
    },
  ],
  subcommands: { user: () => import('./user-add.ts') },
  warnings: () => [import('./protocol/warnings.ts'), import('./risks.ts'), import('./server/risks.ts')],
  load: () => import('./start.ts'),
  edge: { note: 'Laptops connect through full peers.' },
})
