import { defineWarning } from '../../../framework/warning.ts'

export const encryptionFailing = defineWarning(
  {
    code: 'secrets-encryption-failing',
    severity: 'warning',
    scope: 'node',
    causedBy: ['disk-full', 'disk-failed'],
    summary: 'The node cannot re-encrypt Secrets or erase their unencrypted history. It keeps trying.',
    remedy: 'Check the quorum and the free disk space, then run "skein secrets status".',
  },
  (reason: string) => ({ text: `the encryption of Secrets is not finished: ${reason}` }),
)
