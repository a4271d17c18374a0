import { defineFeature } from '../../../../framework/feature.ts'

/** Applies node settings from the cluster, one node at a time. A node undoes the settings with which it is not healthy. */
export const nodeSettings = defineFeature({
  name: 'node-settings',
  neededFor: 'repair',
  state: () => import('./settings.ts'),
  subcommands: { node: () => import('./subcommands.ts') },
  warnings: () => [import('./warnings.ts')],
  use: () => import('./use.ts'),
  load: () => import('./start.ts'),
  edge: {
    note: 'Gets its settings after all full peers.',
    use: async () => ({ use: (await import('./use.ts')).useOnEdge }),
    load: () => import('./edge.ts'),
  },
})
