import { defineWarning } from '../../../framework/warning.ts'

export const switchFailed = defineWarning(
  {
    code: 'storage-format-switch-failed',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'The automatic switch to the compact storage format failed. The cluster keeps the classic format.',
    remedy:
      'Fix the cause that the warning names. The leader retries within an hour, or run "skein storage-format switch".',
  },
  (message: string) => ({
    text: `the automatic switch of the storage format failed (${message})`,
    remedy: 'fix the cause, then run "skein storage-format switch"',
  }),
)
