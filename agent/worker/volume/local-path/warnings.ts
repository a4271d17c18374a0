import { defineWarning } from '../../../framework/warning.ts'

export const missingFolderAdvice =
  'Check that the disk is mounted. After a restore of the cluster, the volume may have been converted since: see skein volumes list. Do not delete the PVC unless you are sure that the data is lost'

export const volumeFoldersOrphaned = defineWarning(
  {
    code: 'volume-folders-orphaned',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: 'No PV refers to some local-path volume folders.',
    remedy: 'Restore a folder with skein volumes manifest, or delete it.',
  },
  (directory: string, list: string) => ({
    text: `no PV refers to these volume folders in ${directory}: ${list}`,
    separator: '. ',
    remedy:
      'To get one back, run skein volumes manifest FOLDER | kubectl create -f -; delete a folder that you no longer need',
  }),
)

export const volumeFoldersMissing = defineWarning(
  {
    code: 'volume-folders-missing',
    severity: 'critical',
    scope: 'node',
    causedBy: ['disk-failed'],
    summary: 'The folders of some bound local-path volumes do not exist.',
    remedy: 'Check that the disk is mounted.',
  },
  (directory: string, list: string) => ({
    text: `these volume folders are missing in ${directory}: ${list}`,
    separator: '. ',
    remedy: missingFolderAdvice,
  }),
)

export const volumeFoldersUnreadable = defineWarning(
  {
    code: 'volume-folders-unreadable',
    severity: 'critical',
    scope: 'node',
    causedBy: ['disk-failed'],
    summary: 'The local-path volume folders cannot be listed.',
    remedy: 'Check the disk that holds them.',
  },
  (reason: string) => ({
    text: `the volume folders cannot be listed: ${reason}`,
    separator: '; ',
    remedy: 'check that disk',
  }),
)
