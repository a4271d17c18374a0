import { defineWarning } from '../../../framework/warning.ts'

export const witnessUnusable = defineWarning(
  {
    code: 'witness-unusable',
    severity: 'warning',
    scope: 'node',
    causedBy: ['offline', 'witness'],
    signals: 'witness',
    summary:
      "The node cannot use its witness. In a cluster of more than two servers, the cluster's voters stand in for it.",
    remedy: 'Start the witness, and allow its UDP port. If it has moved or lost its disk, run skein witness set again.',
  },
  (endpoint: string, reason: string) => ({
    subject: endpoint,
    text: `the witness ${endpoint} cannot decide a failover, because ${reason}`,
    remedy: 'repair it, or run skein witness set again',
  }),
)
