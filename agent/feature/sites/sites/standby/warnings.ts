import { defineWarning } from '../../../../framework/warning.ts'
import type { StandbyGap } from '../check/finding.ts'

export const standbyNotReady = defineWarning(
  {
    code: 'standby-not-ready',
    part: 'risk',
    severity: 'warning',
    scope: 'node',
    causedBy: ['neighbour'],
    summary:
      "For five minutes, the site's other servers have lacked an image, capacity, a replica or the vote that they need to take over this server's protected namespaces.",
    remedy: 'Run skein site check, and correct what it lists under Standby.',
  },
  ({ node, subject, text, remedy }: StandbyGap, others: number) => ({
    text: `the standby could not take over from ${node}: ${subject}: ${text}${others > 0 ? ` (and ${others} more)` : ''}`,
    separator: '. ',
    remedy,
  }),
)

export const standbyUnknown = defineWarning(
  {
    code: 'standby-unknown',
    severity: 'warning',
    scope: 'node',
    causedBy: ['disk-full', 'disk-failed', 'neighbour', 'runtime'],
    summary: "For five minutes, this server has failed to check whether the site's other servers could take over.",
    remedy: 'Run skein site check, and correct the error that it reports.',
  },
  (error: string) => ({ text: `the standby cannot be checked, so a failover may not work: ${error}` }),
)
