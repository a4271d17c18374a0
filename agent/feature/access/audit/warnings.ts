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
