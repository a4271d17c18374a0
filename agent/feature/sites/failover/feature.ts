import { defineFeature } from '../../../framework/feature.ts'

/** Reports neighbours that have gone silent. The node controller decides from these reports which nodes are dead. */
export const failover = defineFeature({
  name: 'failover',
  neededFor: 'serving',
  state: () => import('./settings.ts'),
  commands: [
    {
      name: 'failover',
      summary: 'configure how quickly the pods of a dead node are replaced',
      load: () => import('./command.ts'),
    },
  ],
  warnings: () => [import('./warnings.ts')],
  load: () => import('./start.ts'),
  edge: {
    note: 'Reports only other edge nodes, and a full peer verifies each report.',
    load: () => import('./edge.ts'),
  },
})
