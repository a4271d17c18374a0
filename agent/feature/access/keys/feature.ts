import { defineFeature, servedByPeers } from '../../../framework/feature.ts'

/** Rotates the cluster's keys, and locks out a stolen node. */
export const keys = defineFeature({
  name: 'keys',
  commands: [
    { name: 'keys', summary: "rotate the cluster's keys, also after a theft", load: () => import('./command.ts') },
  ],
  subcommands: { user: () => import('./user-renew.ts') },
  warnings: () => [import('./warnings.ts'), import('./risks.ts')],
  load: () => import('./start.ts'),
  edge: servedByPeers,
})
