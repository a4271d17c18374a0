import { defineFeature, servedByPeers } from '../../../framework/feature.ts'
import { backupFlags } from './flags.ts'

/** Takes scheduled snapshots of the cluster and copies them to other nodes and destinations. */
export const backup = defineFeature({
  name: 'backup',
  state: () => import('./settings/state.ts'),
  flags: backupFlags,
  commands: [
    {
      name: 'backup',
      summary: 'back up the cluster, and restore it on a fresh server',
      load: () => import('./command.ts'),
    },
  ],
  warnings: () => [import('./scheduled/warnings.ts'), import('./settings/warnings.ts'), import('./settings/risks.ts')],
  hooks: { statusRows: () => import('./scheduled/report.ts') },
  load: () => import('./start.ts'),
  admission: () => import('./settings/guard.ts'),
  edge: { note: 'Stores no backups of the cluster.' },
})

/** Starts right after the store, so that a snapshot can be saved from a node that has no quorum. */
export const snapshotSave = defineFeature({
  name: 'backup-save',
  neededFor: 'repair',
  load: () => import('./save.ts'),
  edge: servedByPeers,
})

/** Backs up the data of volumes to the snapshots' destinations, and restores it. Starts after the worker. */
export const volumeBackup = defineFeature({
  name: 'backup-volumes',
  state: () => import('./volume/model/settings.ts'),
  warnings: () => [import('./volume/model/warnings.ts'), import('./volume/model/risks.ts')],
  subcommands: { volumes: () => import('./volume/command/subcommands.ts') },
  load: () => import('./volume/start.ts'),
  edge: { note: 'Full peers back up and restore its volumes.', load: () => import('./volume/edge/start.ts') },
})
