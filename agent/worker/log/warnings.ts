import { defineWarning } from '../../framework/warning.ts'

export const containerLogsTrimmed = defineWarning(
  {
    code: 'container-logs-trimmed',
    severity: 'warning',
    scope: 'node',
    causedBy: ['disk-full'],
    summary:
      "The file system of the containers' logs was nearly full in the last hour, so the largest logs were deleted early.",
    remedy: 'Make the named pod log less, or give that file system more space.',
  },
  (pod: string, directory: string) => ({
    object: pod,
    text: `the file system of ${directory} is nearly full, so older logs of the pod ${pod} were deleted`,
  }),
)
