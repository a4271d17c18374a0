import { defineWarning } from '../../../framework/warning.ts'

export const nodeQuarantined = defineWarning(
  {
    code: 'node-quarantined',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'After a break-in, a node that was new or unreachable gets no connection and no keys.',
    remedy: 'Check the machine, then run skein keys admit NAME or skein node remove NAME.',
  },
  (name: string) => ({
    subject: name,
    values: { NAME: name },
    text: `${name} is quarantined: check the machine, then run skein keys admit ${name}`,
  }),
)

export const rotationUnfinished = defineWarning(
  {
    code: 'key-rotation-unfinished',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'The old keys are still valid, because clients use them or because a restore interrupted the rotation.',
    remedy: 'Update the clients that skein keys status lists, or run skein keys retire. After a restore, rotate again.',
  },
  (wasInterrupted: boolean) => ({
    text: wasInterrupted
      ? 'a restore or recovery interrupted a key rotation: run skein keys rotate again, with --exposed if it followed a theft'
      : 'the old cluster keys are overdue for retirement: skein keys status lists the clients that use them',
  }),
)
