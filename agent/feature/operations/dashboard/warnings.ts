import { defineWarning } from '../../../framework/warning.ts'

export const dashboardNotServed = defineWarning(
  {
    code: 'dashboard-not-served',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: 'The dashboard could not be served after a restart.',
    remedy: 'Correct the stated cause, and run skein dashboard again.',
  },
  (reason: string) => ({ text: `the dashboard is not served until skein dashboard is run again: ${reason}` }),
)
