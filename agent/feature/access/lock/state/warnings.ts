import { defineWarning } from '../../../../framework/warning.ts'

export const unlockMethodFails = defineWarning(
  {
    code: 'unlock-method-fails',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: 'An unlock method failed its last trial, so the node may need the recovery key at its next boot.',
    remedy: 'Fix the cause and run skein lock test, or add another method with skein lock add.',
  },
  (method: string, problem: string) => ({
    subject: method,
    text: `the unlock method ${method} does not work: ${problem}`,
  }),
)

export const unlockOnlyByTpm = defineWarning(
  {
    code: 'unlock-only-by-tpm',
    part: 'risk',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: 'The TPM is the only unlock method, so an update of shim or Secure Boot can leave the node locked.',
    remedy:
      'Add a second method with skein lock add. Acknowledge the warning if you can always run skein unlock there.',
  },
  () => ({ text: 'only the TPM unlocks this node, and that fails after an update of shim or Secure Boot' }),
)

export const unlockRequested = defineWarning(
  {
    code: 'unlock-requested',
    severity: 'critical',
    scope: 'cluster',
    causedBy: [],
    summary: 'A locked node asks to be unlocked from an unusual address. It has a new address, or it was stolen.',
    remedy: 'Find out where the server is. Then run skein lock approve, or remove the node.',
  },
  (node: string, address: string) => ({
    subject: node,
    text: `${node} is locked and asks for its key from a new address (${address})`,
    remedy: `if the server is where it belongs, run skein lock approve ${node} ${address}`,
  }),
)

export const dataNotEncrypted = defineWarning(
  {
    code: 'data-not-encrypted',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: 'An encrypted node has volumes or swap space outside its encryption.',
    remedy:
      'Fix the cause and run skein lock enable again. Acknowledge the warning if that disk is encrypted otherwise.',
  },
  (path: string, reason: string) => ({ subject: path, text: `${path} is not encrypted: ${reason}` }),
)

export const encryptionFailed = defineWarning(
  {
    code: 'disk-encryption-failed',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: 'The last skein lock enable or skein lock rotate did not complete. No data was lost.',
    remedy: 'Fix the cause and run skein lock enable again, or skein lock rotate.',
  },
  (reason: string) => ({ text: reason }),
)
