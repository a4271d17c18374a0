import { defineFeature } from '../../framework/feature.ts'
import { backupFlags } from './flags.ts'

/** Takes scheduled snapshots of the cluster and copies them to other nodes and destinations. */
export const backup = defineFeature({
  name: 'backup',
  flags: backupFlags,
  commands: [
    {
      name: 'snapshot',
      aliases: ['backup'],
      summary: 'back up the cluster with snapshots, and restore it on a fresh server',
      load: () => import('./command.ts'),
    },
  ],
  warnings: () => [import('./scheduled/warnings.ts')],
  load: () => import('./start.ts'),
})
