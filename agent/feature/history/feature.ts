import { defineFeature } from '../../framework/feature.ts'

/** Shows who changed what in the cluster. */
export const history = defineFeature({
  name: 'history',
  commands: [
    {
      name: 'diff',
      summary: 'show how the cluster differs between two times',
      load: () => import('./commands/diff.ts'),
    },
    {
      name: 'log',
      summary: 'show who changed what in the cluster, newest first',
      load: () => import('./commands/log.ts'),
    },
    {
      name: 'restore',
      summary: 'bring a namespace or objects back to how they were at a time',
      load: () => import('./commands/restore.ts'),
    },
    {
      name: 'show',
      summary: 'show what a change changed, as a diff',
      load: () => import('./commands/show.ts'),
    },
    {
      name: 'undo',
      summary: 'take one change back, and keep all that came after it',
      load: () => import('./commands/undo.ts'),
    },
    {
      name: 'why',
      summary: 'tell why an object is as it is, or is gone, back to who caused it',
      load: () => import('./commands/why.ts'),
    },
  ],
  load: () => import('./start.ts'),
})

/** Undo and restore. They start after the API server, so that their writes pass its admission. */
export const reversal = defineFeature({
  name: 'history-reversal',
  load: async () => ({ start: (await import('./start.ts')).startReversal }),
})
