import { defineFeature, servedByPeers } from '../../../framework/feature.ts'
import { auditFlags } from './flags.ts'

/** Writes this node's audit log, and reads the logs of all nodes as one. */
export const audit = defineFeature({
  name: 'audit',
  flags: auditFlags,
  commands: [
    {
      name: 'audit',
      summary: 'show the audit log of API requests from all nodes',
      load: () => import('./command.ts'),
    },
  ],
  warnings: () => [import('./warnings.ts')],
  load: () => import('./start.ts'),
  edge: servedByPeers,
})
