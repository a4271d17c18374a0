import { defineFeature } from '../../../framework/feature.ts'

/** Searches and follows the logs of present and former pods on all nodes. It has no background work. */
export const logSearch = defineFeature({
  name: 'log-search',
  neededFor: 'pods',
  commands: [
    {
      name: 'logs',
      summary: "search and follow the logs of a workload's present and former pods",
      load: () => import('./command.ts'),
    },
  ],
  load: () => import('./start.ts'),
  edge: { note: 'Searches its own logs when a full peer asks.', load: () => import('./start.ts') },
})
