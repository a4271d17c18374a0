import { defineFeature } from '../../../framework/feature.ts'

/**
 * Reports neighbours that have gone silent. The node controller decides from these reports which nodes are dead. It is essential
 * because fencing and the router tie-breaker need it.
 */
export const neighbours = defineFeature({
  name: 'neighbours',
  load: () => import('./neighbours.ts'),
  edge: { note: 'The feature `failover` watches its neighbours.' },
})

/** The settings, status and metrics of fast failover. */
export const failover = defineFeature({
  name: 'failover',
  neededFor: 'serving',
  state: () => import('./settings.ts'),
  admission: () => import('./forced-deletion.ts'),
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
