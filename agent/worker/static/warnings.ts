import { defineWarning } from '../../framework/warning.ts'

export const mirrorPodRefused = defineWarning(
  {
    code: 'mirror-pod-refused',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: 'A static pod runs, but the API refuses its mirror pod.',
    remedy: "Create the pod's namespace, or let its admission rules accept the pod.",
  },
  (pod: string, reason: string) => ({
    subject: pod,
    text: `the static pod ${pod} is running but has no mirror pod: ${reason}`,
  }),
)
