import { defineFeature, servedByPeers } from '../../../framework/feature.ts'

/** Shows who changed what in the cluster. */
export const history = defineFeature({
  name: 'history',
  commands: [
    {
      name: 'diff',
      summary: 'show how objects differ between two points in time',
      load: () => import('./commands/diff.ts'),
    },
    {
      name: 'log',
      summary: 'show who changed what in the cluster, newest first',
      load: () => import('./commands/log.ts'),
    },
    {
      name: 'restore',
      summary: 'restore a namespace or objects to their state at an earlier time',
      load: () => import('./commands/restore.ts'),
    },
    {
      name: 'show',
      summary: 'show one change as a diff',
      load: () => import('./commands/show.ts'),
    },
    {
      name: 'undo',
      summary: 'revert one change, and keep all later changes',
      load: () => import('./commands/undo.ts'),
    },
    {
      name: 'why',
      summary: 'explain the state of an object and its root cause',
      load: () => import('./commands/why.ts'),
    },
  ],
  warnings: () => [import('./recreated/warnings.ts'), import('./recreated/risks.ts')],
  load: () => import('./start.ts'),
  edge: servedByPeers,
})

/** Undo and restore. They start after the API server, so that their writes pass its admission. */
export const reversal = defineFeature({
  name: 'history-reversal',
  load: async () => ({ start: (await import('./start.ts')).startReversal }),
  edge: servedByPeers,
})

/** The same commands for `kubectl skein`. */
export const pluginCommands = history.commands!.map((entry) => ({
  ...entry,
  load: async () => ({ command: await (await import('./commands/kubectl-plugin.ts')).throughKubectl(entry) }),
}))
