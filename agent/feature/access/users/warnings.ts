import { defineWarning } from '../../../framework/warning.ts'

export const revocationPending = defineWarning(
  {
    code: 'revocation-pending',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: 'A user or certificate was revoked without quorum, and nodes that were out of reach still accept it.',
    remedy: 'Restore quorum, or run the same skein user revoke on a node of the other sites.',
  },
  (count: number) => ({ text: `revocations that wait for quorum and do not apply on all nodes yet: ${count}` }),
)
