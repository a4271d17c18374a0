import { defineWarning } from '../../../../framework/warning.ts'

export const connectLimitReached = defineWarning(
  {
    code: 'connect-limit-reached',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: 'A session or connection of skein connect was refused at a limit in the last ten minutes.',
    remedy: 'Find the user with skein connect list. Close unused connections, or remove the profile.',
  },
  (reason: string) => ({ text: `skein connect: ${reason}` }),
)
