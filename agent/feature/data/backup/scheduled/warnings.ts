import { defineWarning } from '../../../../framework/warning.ts'

export const snapshotOverdue = defineWarning(
  {
    code: 'snapshot-overdue',
    severity: 'warning',
    scope: 'cluster',
    causedBy: ['no-quorum'],
    summary: 'A scheduled backup is more than an hour overdue.',
    remedy: 'Run skein backup take to see the cause.',
  },
  (newestMs: number | undefined) => ({
    text: `no backup was taken ${newestMs === undefined ? 'yet' : `since ${new Date(newestMs).toISOString().slice(0, 10)}`}`,
    remedy: 'run skein backup take to see the cause',
  }),
)

export const snapshotCopiesMissing = defineWarning(
  {
    code: 'snapshot-copies-missing',
    severity: 'warning',
    scope: 'cluster',
    causedBy: ['disk-full'],
    summary: 'The newest backup has too few copies because disks are full.',
    remedy: 'Free some space on the other nodes.',
  },
  (holders: readonly string[], full: readonly string[]) => ({
    text: `the newest backup is stored only on ${holders.join(' and ')}`,
    remedy: `free some space on the disk of ${full.join(' or ')}`,
  }),
)

export const snapshotFailed = defineWarning(
  {
    code: 'snapshot-failed',
    severity: 'warning',
    scope: 'node',
    causedBy: ['disk-full', 'disk-failed'],
    summary: 'The node cannot take a backup.',
    remedy: 'Correct the stated cause, and run skein backup take.',
  },
  (reason: string) => ({ text: `this node cannot take a backup: ${reason}` }),
)

export const snapshotFetchFailed = defineWarning(
  {
    code: 'snapshot-fetch-failed',
    severity: 'warning',
    scope: 'node',
    causedBy: ['disk-full', 'disk-failed', 'offline'],
    summary: 'The node cannot copy a backup from another node.',
    remedy: 'Check the link and the disks of both nodes. The copy is retried automatically.',
  },
  (reason: string) => ({ text: `this node cannot fetch a backup: ${reason}` }),
)

export const snapshotCheckFailed = defineWarning(
  {
    code: 'snapshot-check-failed',
    severity: 'critical',
    scope: 'node',
    causedBy: ['disk-full', 'disk-failed'],
    summary: 'A trial restore of a backup has failed.',
    remedy: 'Take a new backup, and run skein backup check.',
  },
  (reason: string) => ({ text: `a trial restore has failed on this node: ${reason}` }),
)

export const snapshotUploadFailed = defineWarning(
  {
    code: 'snapshot-upload-failed',
    severity: 'warning',
    scope: 'node',
    causedBy: ['offline', 'clock', 'backup-destination'],
    signals: 'backup-destination',
    summary: 'Backups cannot be copied to a destination.',
    remedy: "Check the destination's address, credentials and free space.",
  },
  (address: string, reason: string) => ({
    subject: address,
    text: `this node's backups cannot be copied to ${address}: ${reason}`,
  }),
)

export const backupsExpire = defineWarning(
  {
    code: 'backups-expire',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: "A bucket's lifecycle rule deletes or archives backups. New volume backups reuse old files.",
    remedy: 'Remove the rule, or limit it to noncurrent versions. Then run skein backup take.',
  },
  (address: string, rule: string) => ({
    subject: address,
    text: `the backups in ${address} will become unusable: ${rule}`,
    remedy: 'remove the rule, or limit it to noncurrent versions; then run skein backup take',
  }),
)
