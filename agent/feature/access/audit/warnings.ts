import { defineWarning } from '../../../framework/warning.ts'

export const auditEventsLost = defineWarning(
  {
    code: 'audit-events-lost',
    severity: 'warning',
    scope: 'node',
    causedBy: ['disk-full', 'disk-failed'],
    summary: 'The audit log cannot be written, and events are lost.',
    remedy: 'Free some space on the disk of the audit log.',
  },
  ({ missing, since, message }: { missing: number; since: string; message: string }, directory: string) => ({
    text: `the audit log lacks ${missing} events of this node since ${since}, and requests continue unrecorded (${message})`,
    remedy: `free some space in ${directory}`,
  }),
)

export const auditLogFlooded = defineWarning(
  {
    code: 'audit-log-flooded',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: 'One user writes so many audit events that the log is rotated away within a day.',
    remedy:
      'Find the client with skein audit, or raise --audit-log-maxbackup. The warning ends an hour after the last rotation.',
  },
  (tenant: string) => ({
    subject: tenant,
    text: `${tenant} fills the audit log, so that its events are deleted within a day; other users keep their share`,
  }),
)
