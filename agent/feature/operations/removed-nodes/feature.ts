import { defineFeature } from '../../../framework/feature.ts'

/** Notifies removed and replaced nodes that are switched on again, and reports them. See mesh/identity/DESIGN.md. */
export const removedNodes = defineFeature({
  name: 'removed-nodes',
  warnings: () => [import('./warnings.ts')],
  load: () => import('./start.ts'),
  edge: {
    note: 'Notifies only 16 removed nodes: those of its own site, and then the most recent.',
    load: async () => ({ start: (await import('./start.ts')).startOnEdge }),
  },
})

/** Runs only on a node that has received its removal notice: stops the pods, and says what the node is. */
export const standstill = defineFeature({
  name: 'standstill',
  load: () => import('./standstill.ts'),
  edge: 'same',
})
