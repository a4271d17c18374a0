import { sizeText } from '../../../../api/schema/size-text.ts'
import { defineWarning } from '../../../framework/warning.ts'

export const fileSystemReadOnly = defineWarning(
  {
    code: 'filesystem-read-only',
    severity: 'critical',
    scope: 'node',
    causedBy: ['disk-failed'],
    signals: 'disk-failed',
    summary: 'The kernel has made a file system read-only.',
    remedy: 'Read dmesg, and check the disk.',
  },
  (path: string) => ({
    subject: path,
    text: `the kernel has made ${path} of this node read-only`,
    remedy: 'see dmesg, and check its disk',
  }),
)

export const fileSystemErrors = defineWarning(
  {
    code: 'filesystem-errors',
    severity: 'warning',
    scope: 'node',
    causedBy: ['disk-failed'],
    summary: 'A file system has recorded errors.',
    remedy: 'Check the file system with fsck.',
  },
  (path: string, errors: number) => ({
    subject: path,
    text: `the file system at ${path} of this node has had ${errors} errors`,
    remedy: 'check it with fsck',
  }),
)

export const diskFailing = defineWarning(
  {
    code: 'disk-failing',
    severity: 'critical',
    scope: 'node',
    causedBy: [],
    signals: 'disk-failed',
    summary: 'A disk shows signs of failure.',
    remedy: 'Back up the data, and replace the disk.',
  },
  (disk: string, signs: readonly string[]) => ({
    subject: disk,
    text: `the disk ${disk} of this node begins to fail (${signs.join(', ')})`,
    remedy: 'back up its data, and replace it',
  }),
)

export const diskWear = defineWarning(
  {
    code: 'disk-wear',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    part: 'risk',
    summary: 'A flash disk is written at a rate that may wear it out within three years.',
    remedy: 'Write less, or use a larger disk or one with a higher endurance.',
  },
  (disk: string, bytesPerDay: number, months: number) => ({
    subject: disk,
    text: `the disk ${disk} of this node is written at ${sizeText(bytesPerDay)} a day, which may wear out a new one in ${months} ${months === 1 ? 'month' : 'months'}`,
    remedy: 'write less, or use a larger disk or one with a higher endurance',
  }),
)

export const raidDegraded = defineWarning(
  {
    code: 'raid-degraded',
    severity: 'critical',
    scope: 'node',
    causedBy: ['disk-failed'],
    summary: 'A software RAID lacks a disk.',
    remedy: 'Read /proc/mdstat, and replace the missing disk.',
  },
  (disk: string) => ({ subject: disk, text: `the RAID ${disk} of this node lacks a disk`, remedy: 'see /proc/mdstat' }),
)
