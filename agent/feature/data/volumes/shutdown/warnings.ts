import { defineWarning } from '../../../../framework/warning.ts'

export const volumeNotHandedOver = defineWarning(
  {
    code: 'volume-not-handed-over',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: 'A server shut down without handing a volume to its standby, although the standby was on.',
    remedy:
      'Correct the cause before the next shutdown; skein site check shows whether the standby can serve. The warning ends with the next handover from that server, or after three days.',
  },
  (pvc: string, node: string, at: string, reason: string) => ({
    object: pvc,
    text: `the PVC ${pvc} was not handed over when ${node} shut down at ${at}: ${reason}`,
  }),
)
