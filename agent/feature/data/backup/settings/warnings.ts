import { defineWarning } from '../../../../framework/warning.ts'

export const backupDestinationLost = defineWarning(
  {
    code: 'backup-destination-lost',
    part: 'risk',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'The cluster had a backup destination, and now has none.',
    remedy: 'Add one with skein backup add-destination, or acknowledge this warning.',
  },
  (former: readonly string[]) => ({
    text: `backups no longer leave the cluster, because it has lost its last destination (${former.join(', ')})`,
    remedy: 'add one with skein backup add-destination, or with skein install --snapshots',
  }),
)

export const backupSettingsInvalid = defineWarning(
  {
    code: 'backup-settings-invalid',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'A part of the backup settings has no effect.',
    remedy: 'Correct the ConfigMap kube-system/skein-backup.',
  },
  (problems: readonly string[]) => ({
    text: `a part of the ConfigMap kube-system/skein-backup has no effect: ${problems.join('; ')}`,
  }),
)

export const practiceCluster = defineWarning(
  {
    code: 'practice-cluster',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary:
      'The cluster was restored with --practice, so it writes no backups to its destinations, and does not act for the original.',
    remedy: 'To make it the real cluster, run skein backup save, and restore that file without --practice.',
  },
  (isSilent: boolean) => ({
    text: `this cluster was restored with --practice, so it writes no backups to its destinations${isSilent ? ', sends no alerts, orders no certificates, and publishes no names or addresses' : ''}`,
    remedy: 'to make it the real cluster, run skein backup save, and restore that file without --practice',
  }),
)
