import { defineWarning } from '../../../../../framework/warning.ts'
import { restoredAnnotation } from '../../shared/volume.ts'

export const volumesWithoutBackup = defineWarning(
  {
    code: 'volumes-without-backup',
    part: 'risk',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'Some volumes are more than a day old and have neither a copy nor a backup.',
    remedy:
      'Run skein backup schedule with --volumes or --no-volumes, or annotate the PVCs with skein.local/backup=false.',
  },
  (list: string) => ({
    text: `these volumes have neither a copy nor a backup, and would be lost with their server (${list})`,
    remedy: 'run skein backup schedule --volumes, or --no-volumes if you back them up yourself',
  }),
)

export const bindMountsWithoutBackup = defineWarning(
  {
    code: 'bind-mounts-without-backup',
    part: 'risk',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'Volume backups are on, but do not include some writable bind mounts of Compose projects.',
    remedy:
      'Annotate the PV of each with skein.local/backup=true to include a directory, or with false to accept this.',
  },
  (list: string) => ({
    text: `these bind mounts are not backed up (${list})`,
    remedy: 'run kubectl annotate pv NAME skein.local/backup=true to include a directory, or =false to accept this',
  }),
)

export const volumeBackupOverdue = defineWarning(
  {
    code: 'volume-backup-overdue',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'Some volumes have missed their scheduled backup.',
    remedy: 'Run skein volumes backup to see the cause.',
  },
  (list: string) => ({
    text: `these volumes have no recent backup (${list})`,
    remedy: 'run skein volumes backup to see the cause',
  }),
)

export const volumeBackupInconsistent = defineWarning(
  {
    code: 'volume-backup-inconsistent',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'Files may have changed while the last backup of some volumes read them, or could not be read.',
    remedy:
      'Allow a longer freeze with the pod annotation skein.local/backup-freeze, or move the unreadable files that skein volumes backup names.',
  },
  (list: string) => ({
    text: `the last backup of these volumes is inconsistent (${list})`,
    remedy:
      'allow a longer freeze with the pod annotation skein.local/backup-freeze, or move the unreadable files that skein volumes backup names',
  }),
)

export const volumeNodeLost = defineWarning(
  {
    code: 'volume-node-lost',
    severity: 'critical',
    scope: 'cluster',
    causedBy: [],
    summary: 'Some volumes belong to nodes that are not members of the cluster.',
    remedy: 'Join a server under the same name, or run skein volumes restore --lost.',
  },
  (list: string) => ({
    text: `the nodes of these volumes are not members of the cluster (${list})`,
    remedy: 'join servers under those names, or run skein volumes restore --lost --node NODE',
  }),
)

export const volumeBackupFailed = defineWarning(
  {
    code: 'volume-backup-failed',
    severity: 'warning',
    scope: 'node',
    causedBy: ['disk-full', 'disk-failed', 'offline', 'backup-destination'],
    summary: 'The backup of a volume, its retention or its weekly check has failed.',
    remedy: 'Correct the stated cause, and run skein volumes backup.',
  },
  (claim: string, reason: string) => ({ object: claim, text: `the backup of the PVC ${claim} has failed: ${reason}` }),
)

export const volumeBackupDamaged = defineWarning(
  {
    code: 'volume-backup-damaged',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: 'Files of a volume backup are damaged or missing in the destination.',
    remedy:
      "Run skein volumes backup, which repairs it, and check the destination's disk. For a deleted PVC, save the intact files with skein volumes restore --partial, and run skein volumes forget.",
  },
  (claim: string, destination: string, reason: string) => ({
    object: claim,
    text: `the backups of the PVC ${claim} in ${destination} are damaged: ${reason}`,
    remedy: `run skein volumes backup ${claim}, which repairs them, or skein volumes forget if the PVC was deleted`,
  }),
)

export const volumeRestoreFailed = defineWarning(
  {
    code: 'volume-restore-failed',
    severity: 'critical',
    scope: 'node',
    causedBy: ['disk-full', 'disk-failed'],
    summary: 'A lost volume cannot be restored automatically, so its pods do not start.',
    remedy: 'Correct the stated cause. The restore is retried automatically, or at once by skein volumes restore.',
  },
  (claim: string, reason: string) => ({ object: claim, text: `the PVC ${claim} cannot be restored: ${reason}` }),
)

export const volumeRestored = defineWarning(
  {
    code: 'volume-restored',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    part: 'loss',
    summary: 'A lost volume was restored automatically, and lacks the writes since its last backup.',
    remedy: `Check the application's data. Then remove the annotation ${restoredAnnotation} from the PV.`,
  },
  (claim: string, volume: string, time: string, againAt?: string) => ({
    object: claim,
    // The acknowledgement of an earlier restore must not cover this one.
    subject: againAt ? `${claim}@${againAt}` : claim,
    loss: { volume: claim, from: time },
    text: `the PVC ${claim} was lost and restored from a backup, so its writes between ${time} and the loss are missing`,
    remedy: `check the data, then run kubectl annotate pv ${volume} ${restoredAnnotation}-`,
  }),
)
