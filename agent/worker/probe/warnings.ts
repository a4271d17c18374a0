import { defineWarning } from '../../framework/warning.ts'

export const probeCannotRun = defineWarning(
  {
    code: 'probe-cannot-run',
    severity: 'warning',
    scope: 'node',
    causedBy: ['disk-full', 'disk-failed', 'runtime'],
    summary: "A container's probe has had no result three times in a row, so it neither passes nor fails.",
    remedy:
      "Correct the probe's command or port, or the stated error. kubectl describe pod shows the error in the pod's events.",
  },
  (pod: string, container: string, kind: string, error: string) => ({
    object: pod,
    subject: `${pod} ${container} ${kind}`,
    text: `the ${kind} probe of container ${container} in pod ${pod} neither passes nor fails: ${error}`,
  }),
)
