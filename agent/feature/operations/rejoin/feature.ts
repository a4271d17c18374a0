import { defineFeature } from '../../../framework/feature.ts'

/** Brings the former members of a restored or recovered cluster back. mesh/identity/DESIGN.md explains the rules. */
export const rejoin = defineFeature({
  name: 'rejoin',
  warnings: () => [import('./warnings.ts')],
  subcommands: { node: () => import('./subcommands.ts') },
  load: () => import('./start.ts'),
  edge: { note: 'Rejoins a restored cluster, but admits no other node.', load: () => import('./edge.ts') },
})
