import { defineFeature } from '../../../framework/feature.ts'

/** Collects diagnostics from all nodes on request. It has no background work. */
export const supportBundle = defineFeature({
  name: 'support-bundle',
  neededFor: 'repair',
  commands: [
    {
      name: 'support-bundle',
      summary: 'collect the status, logs and network state of all nodes in one archive',
      load: () => import('./command.ts'),
    },
  ],
  load: () => import('./start.ts'),
  edge: 'same',
})
