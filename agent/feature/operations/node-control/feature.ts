import { defineFeature } from '../../../framework/feature.ts'

/** Gives an administrator without a shell on a server its status, agent log, checks and restart. It has no background work. */
export const nodeControl = defineFeature({
  name: 'node-control',
  neededFor: 'repair',
  subcommands: { node: () => import('./subcommands.ts') },
  load: () => import('./start.ts'),
  edge: 'same',
})
